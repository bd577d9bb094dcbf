"""An NFS and an SMB server. Each shares FOLDER/share, and must be started in a network namespace of the test."""

import contextlib
import socket
import subprocess

from nodes import until

GANESHA = """
NFS_CORE_PARAM {{ Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }}
NFSV4 {{ Graceless = true; RecoveryRoot = {folder}; }}
EXPORT {{
    Export_Id = 1; Path = {folder}/share; Pseudo = /share; Access_Type = RW; Squash = None; Protocols = 4;
    FSAL {{ Name = VFS; }}
}}
"""
SAMBA = """
[global]
private dir = {folder}
state directory = {folder}
cache directory = {folder}
log file = {folder}/samba.log
server smb encrypt = required
[share]
path = {folder}/share
writable = yes
"""
SMB_PASSWORD = "sample"


@contextlib.contextmanager
def server(port, *words):
    """The server has a /run of its own, so it finds neither this host's D-Bus nor its rpcbind."""
    script = 'mount -t tmpfs run /run && mkdir /run/ganesha /run/samba && exec "$@"'
    command = ["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", script, "sh", *words]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL) as process:
        try:
            address = ("127.0.0.1", port)
            until(f"{words[0]} listens", lambda: socket.create_connection(address), retry_on=(OSError,)).close()
            yield
        finally:
            process.kill()


def nfs_server(folder):
    config = folder / "ganesha.conf"
    config.write_text(GANESHA.format(folder=folder))
    return server(2049, "ganesha.nfsd", "-F", "-f", config, "-L", folder / "ganesha.log")


def smb_server(folder):
    config = folder / "samba.conf"
    config.write_text(SAMBA.format(folder=folder))
    twice = f"{SMB_PASSWORD}\n" * 2
    subprocess.run(["smbpasswd", "-c", config, "-s", "-a", "root"], input=twice, text=True, check=True)
    return server(445, "smbd", "--foreground", "--configfile", config)
