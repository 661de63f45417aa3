"""Estimates the mean time to the first loss of data from the speed of repair. docs/operating/sizing.md explains the model."""

import argparse
import math

HOURS_PER_YEAR = 8766


def repair_hours(options, nodes, groups, lost_disks):
    """Returns the time from the loss of some disks of one node until all their slots are rebuilt."""
    n = options.data + options.parity
    slots = max(1, round(groups * n / (nodes * options.disks) * lost_disks))
    # With as many nodes as slots, only the other disks of the same node are in a free failure domain.
    receivers = options.disks - lost_disks + ((nodes - 1) * options.disks if nodes > n else 0)
    wait = options.delay_minutes / 60
    if receivers == 0:
        wait, receivers = options.replacement_hours, lost_disks
    slot_bytes = lost_disks * options.disk_tb * 1e12 / slots
    # For each shard that it writes, a receiver reads k. It receives one slot after the other.
    written_per_hour = options.rate_mib * 2**20 / (options.data + 1) * 3600
    return wait + math.ceil(slots / receivers) * slot_bytes / written_per_hour


def row(options, nodes):
    n = options.data + options.parity
    groups = options.groups or min(512, 2 ** math.ceil(math.log2(nodes * options.disks * 100 / n)))
    disk, node = (repair_hours(options, nodes, groups, lost) for lost in (1, options.disks))

    def losses(sets, failures, absent):
        """Losses per year: one slot of a set fails while m others are absent."""
        return sets * n * failures * math.comb(n - 1, options.parity) * absent**options.parity

    node_absent = options.node_failures * node / HOURS_PER_YEAR
    any_absent = node_absent + options.disk_failures * disk / HOURS_PER_YEAR
    per_year = losses(groups, options.disk_failures + options.node_failures, any_absent)
    # Placement groups on the same nodes are lost together if only nodes fail.
    per_year -= losses(max(0, groups - math.comb(nodes, n)), options.node_failures, node_absent)
    return f"| {nodes} | {groups} | {disk:.1f} h | {node:.1f} h | {float(f'{1 / per_year:.2g}'):,.0f} |"


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
parser.add_argument("--nodes", type=int, nargs="+", default=[6, 24, 200], help="storage nodes")
parser.add_argument("--disks", type=int, default=12, help="disks of a node")
parser.add_argument("--disk-tb", type=float, default=12, help="data on a disk")
parser.add_argument("--data", type=int, default=4, help="data shards (k)")
parser.add_argument("--parity", type=int, default=2, help="parity shards (m)")
parser.add_argument("--groups", type=int, help="placement groups; otherwise as many as a new cluster creates")
parser.add_argument("--rate-mib", type=float, default=128, help="MiB/s that repair reads and writes for a disk")
parser.add_argument("--delay-minutes", type=float, default=10, help="delay of repair")
parser.add_argument("--replacement-hours", type=float, default=48, help="time until new hardware runs")
parser.add_argument("--disk-failures", type=float, default=0.02, help="failures of a disk per year")
parser.add_argument("--node-failures", type=float, default=0.01, help="losses of a node with its disks per year")
options = parser.parse_args()
if min(options.nodes) < options.data + options.parity:
    parser.error("--nodes must be at least --data plus --parity")
if any(value <= 0 for value in (options.disks, options.disk_tb, options.rate_mib, options.disk_failures)):
    parser.error("--disks, --disk-tb, --rate-mib and --disk-failures must be positive")
print("| nodes | placement groups | repair of a disk | repair of a node | years to the first loss |")
print("| --- | --- | --- | --- | --- |")
for nodes in options.nodes:
    print(row(options, nodes))
