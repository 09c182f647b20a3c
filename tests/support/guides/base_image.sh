#!/bin/bash
# Push a stand-in for the Python base image: Debian's Python, pip, sh and install, with wheels instead of an index.
# Usage, in a sandbox: base_image.sh NAME WHEELS
set -euo pipefail
root=$(mktemp -d)
chmod 755 "$root"
stdlib=$(python3 -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')
programs="/bin/sh /usr/bin/install /usr/bin/python3"
for_wheels=$(echo /lib/"$(uname -m)"-linux-gnu/lib{dl.so.2,gcc_s.so.1,pthread.so.0,rt.so.1,stdc++.so.6,util.so.1})
libraries=$(ldd $programs "$stdlib"/lib-dynload/*.so | grep -o '/[^ ]* (0x' | cut -d ' ' -f 1 | sort -u)
cp --parents --dereference $programs $libraries $for_wheels "$root"
tar -C / -c --exclude EXTERNALLY-MANAGED --exclude 'config-*' --exclude test "${stdlib#/}" | tar -C "$root" -x
ln -s python3 "$root/usr/bin/python"
python3 -m zipfile --extract /usr/share/python-wheels/pip-*.whl "$root/usr/lib/python3/dist-packages"
install -d -m 1777 "$root/tmp"
install -D /etc/pip.conf "$root/etc/pip.conf"
cp --parents --recursive "$2" "$root"
tar -C "$root" -c . | docker import --change 'ENV PATH=/usr/local/bin:/usr/bin:/bin' - "$1"
docker push "$1"
docker rmi "$1"
