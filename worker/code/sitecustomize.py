"""Install swath's hooks, and then run the module sitecustomize that this one hides.

Every Python of a trial imports this module, so it must also be valid in versions that are too old for the hooks.
"""

import os
import sys

HERE = os.path.dirname(__file__)

if hasattr(sys, "addaudithook"):  # it came with Python 3.8, as did io.open_code
    users_setting, sys.dont_write_bytecode = sys.dont_write_bytecode, False  # compiling would delay each trial
    try:
        if users_setting:
            __spec__.loader.get_code(__name__)  # type: ignore[union-attr]
        __import__("swath_hooks")
        del sys.modules["swath_hooks"]  # otherwise, Python would clear its variables while the hooks still run
    except Exception:  # the trial then runs unobserved
        pass
    sys.dont_write_bytecode = users_setting

sys.path[:] = [entry for entry in sys.path if entry != HERE]
own_module = sys.modules.pop(__name__)
try:
    __import__(__name__)
except ImportError as error:
    if getattr(error, "name", __name__) != __name__:
        raise
finally:
    sys.modules.setdefault(__name__, own_module)
