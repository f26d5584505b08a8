import sys
from importlib.machinery import ModuleSpec, SourceFileLoader
from typing import NoReturn

# Nonet has put the modules that this program imports into this file, so that an update replaces all of them at once.
BUNDLED_FILES: dict[str, str] = {}


class BundleLoader(SourceFileLoader):
    @classmethod
    def find_spec(cls, name: str, *_: object) -> ModuleSpec | None:
        for path in (name.replace(".", "/") + ending for ending in (".py", "/__init__.py")):
            if path in BUNDLED_FILES:
                spec = ModuleSpec(name, cls(name, path), origin=path, is_package=path.endswith("/__init__.py"))
                spec.has_location = True
                return spec
        return None

    def get_data(self, path: str) -> bytes:
        return BUNDLED_FILES[path].encode()

    def path_stats(self, path: str) -> NoReturn:
        raise OSError("no bytecode is cached")


sys.meta_path.insert(0, BundleLoader)
