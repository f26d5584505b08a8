"""Takes over the versions that Nonet 0.4.0 and earlier have stored beside the live folder, as `files/.site-VERSION-DATABASE`."""

from pathlib import Path

from version_store import DAY_MS, NUMBERED_FOLDER, TOOLS, Site, VersionError

LINKS = ("site", "shared")
KEPT_DAYS = 31


def list_numbered_versions(site: Site) -> list[Path]:
    """Those that are not live, the newest first."""
    live = {site.find_live_folder(link) for link in LINKS}
    folders = sorted((site.folder / "files").glob(".site-*"), reverse=True)
    return [folder for folder in folders if NUMBERED_FOLDER.fullmatch(folder.name) and folder not in live and not folder.is_symlink()]


def adopt_numbered_versions(site: Site) -> None:
    links = [link for link in LINKS if (site.folder / "files" / link).is_symlink()]
    # Several could share a database. Going live moves its tables, so only one version can offer them.
    taken = {site.name_database(site.find_live_folder(link).name) for link in links}
    for folder in list_numbered_versions(site):
        name, database = folder.name.split("-")[1], site.name_database(folder.name)
        is_free = database not in taken and all(other.name == name or other.read()["database"] != database for other in site.list_versions())
        version = site.create_version(
            {
                "name": name,
                "database": database if is_free else f"{site.original_database}_nonet_{name}",
                "part": {"database": is_free, "files": True},
                "since": None,
                "until": int(folder.stat().st_ctime * 1000) + KEPT_DAYS * DAY_MS,
            }
        )
        if is_free and (parked := site.run("python3", "-B", TOOLS / "park_events.py", database, version.state)).returncode != 0:
            raise VersionError(parked.stdout.strip())
        site.close_previews(folder)
        folder.rename(version.files)
        # The live code may have stored this path while its files were here.
        folder.symlink_to(links[0] if links else "shared" if (site.folder / "release").exists() else "site")
