#!/bin/sh
# The first process of a sandbox (see sandbox.py): assemble its root file system, then start systemd.
# Usage: boot.sh WORKING_DIRECTORY UNPACKED_PACKAGES READ_ONLY_FOLDER...
set -eu
[ $$ = 1 ] || { echo "boot.sh must be the first process in its own namespaces" >&2; exit 1; }
work=$1 packages=$2
shift 2

layers=$work/home/layers
root=$layers/root
mkdir "$layers"
mount -t tmpfs none "$layers"
mkdir "$layers/upper" "$layers/work" "$root"
mount -t overlay -o "lowerdir=/,upperdir=$layers/upper,workdir=$layers/work" none "$root"
tar -C "$packages" -c etc usr | tar -C "$root" -x --keep-directory-symlink

# The kernel's settings and devices are shared with the host. Only those of the network are the sandbox's own.
mount -t proc none "$root/proc"
mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
mount --bind /proc/sys/net "$root/proc/sys/net"
mount -t sysfs -o ro none "$root/sys"
mount -t cgroup2 none "$root/sys/fs/cgroup"
mount -t tmpfs -o mode=755 none "$root/dev"
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty "$root/dev"
mkdir "$root/dev/pts"
mount -t devpts -o newinstance,ptmxmode=666 none "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"

mount -t tmpfs -o mode=755 none "$root/run"
mount -t tmpfs none "$root/tmp"
mount -t tmpfs -o mode=755 none "$root/var/lib"
for folder; do
  mkdir -p "$root$folder"
  mount --bind -o ro "$folder" "$root$folder"
done
mkdir -p "$root$work"
mount --bind "$work" "$root$work"

cd "$root"
mkdir .host
pivot_root . .host
umount --lazy /.host

# Start none of the host's services, and leave out an installation that it may have.
rm -rf /etc/systemd/system/* /lib/systemd/system/*.wants /lib/systemd/system-generators /etc/fstab
rm -rf /etc/docker /etc/arc-monitor /opt/arc-monitor /usr/local/bin/arc-monitor /etc/resolv.conf
if id arc-monitor >/dev/null 2>&1; then userdel arc-monitor; fi
mkdir /etc/systemd/system/sysinit.target.wants
ln -s /lib/systemd/system/systemd-journald.service /etc/systemd/system/sysinit.target.wants/
hostname sandbox
echo sandbox >/etc/hostname
echo "127.0.0.1 localhost sandbox" >/etc/hosts
touch /etc/resolv.conf
exec env -i container=other /lib/systemd/systemd --unit=multi-user.target
