"""Metadata services on the loopback, with the paths, headers and formats that the providers document."""

import base64
import contextlib
import http.server
import json
import threading

PRIVATE, PUBLIC = "192.0.2.10", "198.51.100.20"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO platform@example.org"
EC2_ADDRESSES = {"/latest/meta-data/local-ipv4": PRIVATE, "/latest/meta-data/public-ipv4": PUBLIC}
GOAL_STATE = (
    "<GoalState><Incarnation>3</Incarnation><Container><ContainerId>c-1</ContainerId><RoleInstanceList>"
    "<RoleInstance><InstanceId>i-1</InstanceId></RoleInstance></RoleInstanceList></Container></GoalState>"
)


def ec2(data):
    return {
        **EC2_ADDRESSES,
        "PUT /latest/api/token": "session",
        "/latest/user-data": data,
        "/latest/meta-data/instance-id": "i-1",
        "/latest/meta-data/hostname": "larch.ec2.internal",
        "/latest/meta-data/public-keys/": "0=admin",
        "/latest/meta-data/public-keys/0/openssh-key": KEY + "\n",
    }


def gce(data):
    instance = "/computeMetadata/v1/instance/"
    return {
        instance + "hostname": "larch.c.project.internal",
        instance + "attributes/user-data": data,
        instance + "network-interfaces/0/ip": PRIVATE,
        instance + "network-interfaces/0/access-configs/0/external-ip": PUBLIC,
        "/computeMetadata/v1/project/attributes/ssh-keys": f"admin:{KEY}",
    }


def openstack(data):
    metadata = json.dumps({"hostname": "larch.novalocal", "public_keys": {"admin": KEY + "\n"}})
    return {**EC2_ADDRESSES, "/openstack/latest/user_data": data, "/openstack/latest/meta_data.json": metadata}


def azure(data):
    interface = {"ipv4": {"ipAddress": [{"privateIpAddress": PRIVATE, "publicIpAddress": PUBLIC}]}}
    compute = {"name": "vm", "osProfile": {"computerName": "larch"}, "publicKeys": [{"keyData": KEY}]}
    instance = {"compute": compute, "network": {"interface": [interface]}}
    return {
        "/metadata/instance?api-version=2021-02-01": json.dumps(instance),
        "/metadata/instance/compute/userData?api-version=2021-01-01&format=text": base64.b64encode(data),
        "/machine?comp=goalstate": GOAL_STATE,
        "POST /machine?comp=health": "",
    }


def digitalocean(data):
    interfaces = {"public": [{"ipv4": {"ip_address": PUBLIC}}], "private": [{"ipv4": {"ip_address": PRIVATE}}]}
    droplet = {"hostname": "larch", "public_keys": [KEY], "interfaces": interfaces}
    return {"/metadata/v1.json": json.dumps(droplet), "/metadata/v1/user-data": data}


def hetzner(data):
    return {
        "/hetzner/v1/metadata": f"hostname: larch\nlocal-ipv4: ''\npublic-ipv4: {PUBLIC}\npublic-keys:\n- {KEY}\n",
        "/hetzner/v1/metadata/private-networks": f"- ip: {PRIVATE}\n  alias_ips: []\n  interface_num: 1\n",
        "/hetzner/v1/userdata": data,
    }


# The routes of each platform, and the files of /sys/class/dmi/id that tell it.
PLATFORMS = {
    "ec2": (ec2, {"sys_vendor": "Amazon EC2"}),
    "gce": (gce, {"sys_vendor": "Google", "product_name": "Google Compute Engine"}),
    "openstack": (openstack, {"product_name": "OpenStack Nova"}),
    "azure": (azure, {"chassis_asset_tag": "7783-7084-3265-9085-8269-3286-77"}),
    "digitalocean": (digitalocean, {"sys_vendor": "DigitalOcean"}),
    "hetzner": (hetzner, {"sys_vendor": "Hetzner", "product_name": "vServer"}),
}


def refusal(routes, method, path, headers):
    """The status for a request that lacks the header of its platform."""
    if method == "PUT":
        return None if headers["X-aws-ec2-metadata-token-ttl-seconds"] else 400
    if "PUT /latest/api/token" in routes and headers["X-aws-ec2-metadata-token"] != "session":
        return 401
    if path.startswith("/computeMetadata") and headers["Metadata-Flavor"] != "Google":
        return 403
    if path.startswith("/metadata/instance") and headers["Metadata"] != "true":
        return 400
    return 400 if path.startswith("/machine") and headers["x-ms-version"] != "2012-11-30" else None


@contextlib.contextmanager
def serving(routes, failures=0, address=("127.0.0.1", 0)):
    """Yields the base URL and the list of requests. The first `failures` requests get status 503."""
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self):
            sent = self.rfile.read(int(self.headers["Content-Length"] or 0))
            requests.append((self.command, self.path, sent.decode()))
            body = routes.get(self.path if self.command == "GET" else f"{self.command} {self.path}")
            status = refusal(routes, self.command, self.path, self.headers) or (404 if body is None else 200)
            status = body if isinstance(body, int) else status
            status = 503 if len(requests) <= failures else status
            body = b"" if status != 200 else body if isinstance(body, bytes) else body.encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_POST = answer

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(address, Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://{address[0]}:{server.server_port}", requests
        server.shutdown()
