use std::num::NonZeroU32;

use clap::Subcommand;
use custos_core::{ErasureProfile, FailureDomain};

use super::{BackupArgs, records::named};

const STATUS_HELP: &str = "\
Examples:
  custos cluster status
  custos cluster status --json | jq -r '.health_issues[].message'
  custos cluster status --json | jq -e .healthy

The exit code is 0 even if there are errors; use `jq -e .healthy` to test for them.

JSON, one object: origin, epoch, clock (see `custos cluster clock show --help`), healthy,
fully_redundant, repair (see `custos repair status --help`), recommended_settings,
health_issues (severity: error or notice, kind, node, disk, message), placement_groups
(erasure_profile, failure_domain, count), damaged_shards, ledger_members (see
`custos ledger ls --help`), ledger_unreachable, nodes (see `custos node ls --help`).";

const CREATE_HELP: &str = "\
Examples:
  custos cluster placement-groups create --profile 4+2
  custos cluster placement-groups create --profile 8+3 --level rack
  custos cluster placement-groups create --profile 4+2 --count 12

A placement group has K+M slots, each on a disk of another failure domain. Each evidence
item is in one placement group. With one slot per host, 4+2 survives the loss of any two
hosts. Without --level, the widest failure domain is used of which the cluster has K+M:
zone, rack, host or disk. Disks that are full or do not respond are skipped.

Run it again after adding nodes or disks: new evidence is spread over all placement
groups.

JSON, one object: erasure_profile, created, failure_domain, epoch, skipped_disks.";

const CLOCK_HELP: &str = "\
Examples:
  custos cluster clock show
  custos cluster clock confirm --reason \"compared with the radio clock in the control room\"

Two people of different roles must confirm steps of the clock of more than an hour, and a
restore of the ledger. Retention and grace periods are measured in compliance time, which
excludes unconfirmed steps. Cluster time does not follow unconfirmed steps of more than 30
days. After a restore, evidence cannot be viewed or destroyed until the confirmation:
first repeat the holds, cancellations, revocations and deactivations since the backup.

If the clock is more than a minute behind cluster time, the confirmation sets cluster time
back to it. Check the proposed time first. Nothing that has expired becomes valid again.

JSON of show: time, compliance_time, unconfirmed_ms, proposed_time, restored and
confirmed_by (actor, role, at, reason; or null), doubtful_entries (start_index, end_index).
JSON of confirm: log_index.";

/// The commands of `custos cluster`.
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Show health issues, nodes, disks and placement groups
    #[command(after_help = STATUS_HELP)]
    Status,
    /// Back up the ledger
    Backup(BackupArgs),
    /// Create placement groups
    #[command(subcommand)]
    PlacementGroups(PlacementGroupsCommand),
    /// Show cluster time, or confirm it after a large step or a restore
    #[command(subcommand)]
    Clock(ClockCommand),
}

/// The commands of `custos cluster clock`.
#[derive(Debug, Subcommand)]
pub(crate) enum ClockCommand {
    /// Show cluster time and compliance time
    #[command(after_help = CLOCK_HELP)]
    Show,
    /// Confirm cluster time and a restore; needs two people of different roles (rules R3, I8)
    #[command(after_help = CLOCK_HELP)]
    Confirm {
        /// How this was checked, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}

/// The commands of `custos cluster placement-groups`.
#[derive(Debug, Subcommand)]
pub(crate) enum PlacementGroupsCommand {
    /// Plan and create placement groups over the disks in service
    #[command(after_help = CREATE_HELP)]
    Create {
        /// Erasure profile, data + parity shards: 2+1, 4+2, 8+3 or 10+4
        #[arg(long, value_name = "K+M")]
        profile: ErasureProfile,
        /// Failure domain that has at most one slot of a placement group [default: the widest that
        /// the cluster can satisfy]
        #[arg(long, value_parser = named(FailureDomain::ALL, FailureDomain::name))]
        level: Option<FailureDomain>,
        /// Number of placement groups [default: as many as spread the load evenly]
        #[arg(long, value_name = "N")]
        count: Option<NonZeroU32>,
    },
}
