use serde::Deserialize;

/// The parts of `custos cluster status --json` that tests need.
#[derive(Debug, Clone, Deserialize)]
pub struct ClusterStatus {
    pub epoch: u64,
    pub healthy: bool,
    pub fully_redundant: bool,
    pub health_issues: Vec<HealthIssue>,
    pub nodes: Vec<NodeStatus>,
    pub placement_groups: Vec<PlacementGroupSummary>,
    pub damaged_shards: u64,
}

#[derive(Debug, Clone, Deserialize)]
pub struct HealthIssue {
    /// Name of the affected node.
    pub node: Option<String>,
    pub message: String,
}

/// Placement groups with the same erasure profile and failure domain.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct PlacementGroupSummary {
    pub erasure_profile: String,
    pub failure_domain: String,
    pub count: u64,
}

#[derive(Debug, Clone, Deserialize)]
pub struct NodeStatus {
    pub name: String,
    pub endpoint: String,
    /// Why the node is unreachable.
    pub unreachable: Option<String>,
    pub disks: Vec<DiskStatus>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct DiskStatus {
    #[serde(rename = "id")]
    pub disk_id: String,
    /// `in-service`, `released` or `removed`.
    pub state: String,
    pub generation: u64,
    /// Slots of placement groups on the disk.
    pub slots: u64,
    /// `None` while the node is unreachable.
    pub report: Option<DiskReport>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct DiskReport {
    /// `local`, `s3` or `tiered`; `None` while the disk is out of service.
    pub kind: Option<String>,
    /// Why the disk is out of service.
    pub offline: Option<String>,
    /// Why the disk gets no new shards.
    pub suspect: Option<String>,
    pub shards: u64,
    pub payload_bytes: u64,
    pub repair: Option<RepairReport>,
    pub scrub: Option<ScrubReport>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct ScrubReport {
    pub pass_ended: Option<String>,
    pub pass_started: Option<String>,
    /// Damaged shards that this pass has found.
    pub damaged: u64,
    pub bytes_per_second: u64,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RepairReport {
    pub read_bytes: u64,
    pub written_bytes: u64,
}

impl ClusterStatus {
    pub fn disks(&self) -> impl Iterator<Item = &DiskStatus> {
        self.nodes.iter().flat_map(|node| &node.disks)
    }

    /// Returns whether a health issue of this node contains all of these texts.
    pub fn has_health_issue(&self, node: &str, texts: &[&str]) -> bool {
        self.health_issues.iter().any(|issue| {
            issue.node.as_deref() == Some(node)
                && texts.iter().all(|text| issue.message.contains(text))
        })
    }

    #[track_caller]
    pub fn node(&self, name: &str) -> &NodeStatus {
        let found = self.nodes.iter().find(|node| node.name == name);
        found.unwrap_or_else(|| panic!("no node {name} in {self:?}"))
    }

    /// Returns the first disk with this ID.
    #[track_caller]
    pub fn disk(&self, disk_id: &str) -> &DiskStatus {
        let found = self.disks().find(|disk| disk.disk_id == disk_id);
        found.unwrap_or_else(|| panic!("no disk {disk_id} in {self:?}"))
    }

    /// Returns the number of shards on all reachable disks.
    pub fn shards(&self) -> u64 {
        self.disks().map(DiskStatus::shards).sum()
    }

    /// Returns the bytes that repair has read and written on all reachable disks.
    pub fn repaired_bytes(&self) -> u64 {
        let reports = self.disks().filter_map(|disk| disk.report.as_ref()?.repair.as_ref());
        reports.map(|it| it.read_bytes + it.written_bytes).sum()
    }

    /// Returns whether there are placement groups, all nodes are reachable and all disks work,
    /// except those that were released or removed.
    pub fn is_whole(&self) -> bool {
        self.placement_groups.iter().any(|group| group.count > 0)
            && self.nodes.iter().all(|node| node.unreachable.is_none())
            && self.disks().all(|disk| disk.works() || !disk.is_in_service())
    }
}

impl DiskStatus {
    pub fn is_in_service(&self) -> bool {
        self.state == "in-service"
    }

    pub fn scrub(&self) -> Option<&ScrubReport> {
        self.report.as_ref()?.scrub.as_ref()
    }

    /// Returns the end of the last scrub pass, or `None` while a pass runs. The time is RFC 3339 in
    /// UTC, so texts compare like times.
    pub fn scrub_ended(&self) -> Option<&str> {
        let scrub = self.scrub().filter(|scrub| scrub.pass_ended >= scrub.pass_started)?;
        scrub.pass_ended.as_deref()
    }

    pub fn shards(&self) -> u64 {
        self.report.as_ref().map_or(0, |report| report.shards)
    }

    /// Returns whether the disk can be read and written.
    pub fn works(&self) -> bool {
        let works = |report: &DiskReport| report.offline.is_none() && report.suspect.is_none();
        self.is_in_service() && self.report.as_ref().is_some_and(works)
    }
}
