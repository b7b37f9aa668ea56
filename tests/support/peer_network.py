# SPDX-License-Identifier: Apache-2.0
"""One network namespace per peer, joined by a bridge. Requires root.

Partitions are nftables rules that affect only traffic between peers, so the test can still reach every peer.
"""

import contextlib
import itertools
import os
import subprocess

from support.peer_process import PeerProcess

_AS_ROOT = [] if os.geteuid() == 0 else ["sudo", "-n"]
_numbers = itertools.count()
HTTP_PORT, P2P_PORT = 6333, 6335


def _run(*command, check=True):
    done = subprocess.run(_AS_ROOT + [str(word) for word in command], capture_output=True, text=True)
    assert done.returncode == 0 or not check, \
        f"{' '.join(map(str, command))} failed, so this machine cannot run the test: {done.stderr}"


class Network:
    """A network of `hosts` namespaces, in which host `i` has the address 10.<a>.<b>.<i + 1>."""

    def __init__(self, hosts):
        number = next(_numbers)
        self._tag = f"qd{os.getpid() % 100000}x{number}"
        self._net = f"10.{100 + os.getpid() % 100}.{number % 256}"
        self._bridge = f"{self._tag}b"
        self.hosts = range(hosts)

    def name(self, host):
        return f"{self._tag}n{host}"

    def address(self, host):
        return f"{self._net}.{host + 1}"

    def _open(self):
        _run("ip", "link", "add", self._bridge, "type", "bridge")
        _run("ip", "addr", "add", f"{self._net}.254/24", "dev", self._bridge)
        _run("ip", "link", "set", self._bridge, "up")
        for host in self.hosts:
            name, veth = self.name(host), f"{self._tag}v{host}"
            _run("ip", "netns", "add", name)
            _run("ip", "link", "add", veth, "type", "veth", "peer", "name", "eth0", "netns", name)
            _run("ip", "link", "set", veth, "master", self._bridge)
            _run("ip", "link", "set", veth, "up")
            _run("ip", "-n", name, "addr", "add", f"{self.address(host)}/24", "dev", "eth0")
            _run("ip", "-n", name, "link", "set", "eth0", "up")
            _run("ip", "-n", name, "link", "set", "lo", "up")
            _run("ip", "netns", "exec", name, "nft", "add", "table", "inet", "cut")
            _run("ip", "netns", "exec", name, "nft", "add", "chain", "inet", "cut", "input",
                 "{ type filter hook input priority 0; }")

    def _close(self):
        for host in self.hosts:
            _run("ip", "netns", "del", self.name(host), check=False)
        _run("ip", "link", "del", self._bridge, check=False)

    def drop(self, sender, receiver):
        """Drops all packets from `sender` to `receiver`. The other direction is unaffected."""
        _run("ip", "netns", "exec", self.name(receiver), "nft", "add", "rule", "inet", "cut", "input",
             "ip", "saddr", self.address(sender), "drop")

    def reject(self, sender: int, receiver: int) -> None:
        """Makes `receiver` reset every connection from or to `sender`, as a firewall does. The resets themselves are delivered."""
        _run("ip", "netns", "exec", self.name(receiver), "nft", "add", "rule", "inet", "cut", "input",
             "ip", "saddr", self.address(sender), "tcp flags & rst == 0", "reject", "with", "tcp", "reset")

    def split(self, one, other):
        """Partitions the network between two lists of hosts."""
        for a, b in itertools.product(one, other):
            self.drop(a, b)
            self.drop(b, a)

    def heal(self):
        for host in self.hosts:
            _run("ip", "netns", "exec", self.name(host), "nft", "flush", "chain", "inet", "cut", "input")


@contextlib.contextmanager
def network(hosts):
    net = Network(hosts)
    try:
        net._open()
        yield net
    finally:
        net._close()


class NetworkedPeer(PeerProcess):
    """A peer that runs on host `place` of a network."""

    def __init__(self, directory, net, place, **options):
        self.host = net.address(place)
        self.place = place
        self.prefix = (*_AS_ROOT, "ip", "netns", "exec", net.name(place))
        super().__init__(directory, **options)

    def new_port(self, purpose):
        return HTTP_PORT if purpose == "http" else P2P_PORT
