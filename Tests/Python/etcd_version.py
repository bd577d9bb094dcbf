"""Tells when a new etcd is ready for a test that compares v2 indexes."""

import http.client
import json
import urllib.request

from harness import PATIENCE


def has_cluster_version(port):
    """etcd writes its cluster version to the v2 tree, which takes an index. It may serve for 4 s before that."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/version", timeout=PATIENCE) as response:
            return json.load(response)["etcdcluster"] != "not_decided"
    except (OSError, http.client.HTTPException):
        return False
