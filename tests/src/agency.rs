use crate::{Cli, DevCluster, LedgerGroup, Member, NodeCluster, Scratch, text};

/// Clients of people in an agency with one city and one squad, `traffic`.
#[derive(Debug)]
pub struct Agency {
    pub developer: Cli,
    /// li.na, custodian of the squad.
    pub custodian: Cli,
    /// wu.gang, head of the squad.
    pub head: Cli,
    /// zhao.min, certificate number 110421.
    pub officer: Cli,
    /// sun.li, certificate number 110422.
    pub other_officer: Cli,
    /// zheng.yi, auditor of the city.
    pub auditor: Cli,
    /// wang.fei, administrator of the city.
    pub administrator: Cli,
}

impl Agency {
    /// Registers the agency. `custosd dev` issues the certificates.
    pub fn register(cluster: &DevCluster, scratch: &Scratch) -> Self {
        let developer = cluster.cli();
        Self::register_with(&developer, |name, args| {
            let config = scratch.path().join(format!("{name}.toml"));
            let out = config.to_str().expect("UTF-8");
            let added = developer.run_json(&[args, &["--out", out]].concat());
            assert_eq!(added["config"], *out, "{added}");
            Cli::new(config, scratch.path())
        })
    }

    /// Registers the agency. The authority of the cluster issues the certificates, and `gateway_of`
    /// selects a gateway for each person.
    pub fn register_on_nodes(
        cluster: &NodeCluster,
        scratch: &Scratch,
        gateway_of: impl Fn(&str) -> usize,
    ) -> Self {
        let developer = cluster.cli(0);
        Self::register_with(&developer, |name, args| {
            let added = developer.run_json(args);
            let gateway = Member::Gateway(gateway_of(name));
            let config = scratch.path().join(format!("{name}.toml"));
            cluster.client(name, text(&added, "role"), gateway).write(&config);
            Cli::new(config, scratch.path())
        })
    }

    /// Registers the agency. The configuration of each person is beside that of the developer.
    pub fn register_in_group(group: &LedgerGroup) -> Self {
        Self::register_with(&group.cli, |name, args| {
            group.cli_of(name, text(&group.cli.run_json(args), "role"))
        })
    }

    /// Registers the agency. `add` runs the command that adds a person, and returns their client.
    pub fn register_with(developer: &Cli, mut add: impl FnMut(&str, &[&str]) -> Cli) -> Self {
        developer.run_json(&["unit", "add", "city", "--title", "City bureau"]);
        let squad = ["unit", "add", "traffic", "--title", "Traffic squad", "--parent", "city"];
        developer.run_json(&squad);
        let mut add = |name: &str, role: &str, org_unit: &str, options: &[&str]| {
            let args = ["person", "add", name, "--role", role, "--unit", org_unit];
            add(name, &[&args[..], options].concat())
        };
        Self {
            custodian: add("li.na", "custodian", "traffic", &[]),
            head: add("wu.gang", "unit-head", "traffic", &[]),
            officer: add("zhao.min", "officer", "traffic", &["--certificate-no", "110421"]),
            other_officer: add("sun.li", "officer", "traffic", &["--certificate-no", "110422"]),
            auditor: add("zheng.yi", "auditor", "city", &[]),
            administrator: add("wang.fei", "administrator", "city", &[]),
            developer: developer.clone(),
        }
    }

    /// Opens a case with both officers and moves it to the stage `investigation`.
    pub fn create_case(&self, case: &str) {
        let args = ["case", "open", case, "--case-type", "penalty", "--unit", "traffic"];
        let people = ["--custodian", "li.na", "--officer", "110421", "--officer", "110422"];
        let party = ["--party", "Wei Ming=respondent", "--title", "a stall in the road"];
        let opened = self.officer.run_json(&[&args[..], &people, &party].concat());
        assert_eq!((&opened["state"], &opened["stage"]), (&"open".into(), &"initiation".into()));
        assert_eq!(opened["changed_by"], "zhao.min (officer)", "R26: {opened}");
        let moved = self.officer.run_json(&["case", "move", case, "--to", "investigation"]);
        assert_eq!(moved["stage"], "investigation");
    }

    /// Uploads a file to a case as the officer, at the stage `investigation`. Returns its ID.
    pub fn put_into_case(&self, file: &std::path::Path, case: &str) -> String {
        let options = ["--case", case, "--stage", "investigation"];
        self.officer.run(crate::put_args(file, &options)).receipt().evidence_id
    }

    /// Confirms the clock with two people of different roles, so that compliance time catches up.
    pub fn confirm_clock(&self) {
        for person in [&self.auditor, &self.administrator] {
            person.run_json(&["cluster", "clock", "confirm", "--reason", "compared"]);
        }
    }

    /// Proposes a disposition and lets two people approve it. Returns its ID.
    pub fn approved_disposition(&self, evidence: &[&str]) -> String {
        let args = ["dispose", "propose", "--reason", "the retention is over"];
        let proposed = self.custodian.run_json(&[&args[..], evidence].concat());
        let id = text(&proposed, "id");
        for person in [&self.head, &self.auditor] {
            person.run_json(&["dispose", "approve", id, "--reason", "checked"]);
        }
        id.to_owned()
    }
}
