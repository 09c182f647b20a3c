"""Everything for first use: ``check``, discovery of scale sets, ``config init``, ``setup`` and ``trial``.

A new step of ``setup`` belongs in the ``setup`` subpackage. The daemon imports nothing from this package.
"""
