"""Text for a terminal: the tables of ``status``, ``history`` and ``replay``, and the pages of ``explain``.

Functions here return lines that fit a given width. ``monitor.cli`` prints them.
"""
