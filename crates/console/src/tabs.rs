//! The navigation of the header. Each role sees only the screens that it can use.

use custos_core::Role;
use custos_ledger::tokens::Permission;

use crate::page::Page;

/// More tabs than these do not fit beside each other, and are grouped in menus.
const TABS_IN_A_ROW_MAX: usize = 8;
/// Screens without a tab, and the tabs that lead to them.
const PARENTS: [(&str, &str); 8] = [
    ("case", "cases"),
    ("evidence", "search"),
    ("side-by-side", "search"),
    ("redactions", "grants"),
    ("samples", "reviews"),
    ("review", "reviews"),
    ("findings", "reviews"),
    ("assessment", "statistics"),
];

pub(crate) struct Tab {
    pub(crate) path: &'static str,
    /// The shortcut, which is the same for all roles; empty if there is none.
    pub(crate) key: &'static str,
    pub(crate) label: &'static str,
    pub(crate) is_current: bool,
}

pub(crate) struct TabGroup {
    /// The label of its menu; empty if the tabs are in the header itself.
    pub(crate) menu: &'static str,
    pub(crate) tabs: Vec<Tab>,
}

impl TabGroup {
    pub(crate) fn is_current(&self) -> bool {
        self.tabs.iter().any(|it| it.is_current)
    }
}

impl Page {
    pub(crate) fn approves(&self) -> bool {
        [Permission::Register, Permission::Approve, Permission::Propose]
            .into_iter()
            .any(|it| self.may(it))
    }

    /// Officers read their own figures and findings.
    pub(crate) fn supervises(&self) -> bool {
        self.may(Permission::Supervise) || self.role() == Some(Role::Officer)
    }

    pub(crate) fn looks_after_system(&self) -> bool {
        self.may(Permission::Register) || self.may(Permission::Watch)
    }

    pub(crate) fn tabs(&self) -> Vec<TabGroup> {
        let (registers, keeps) = (self.may(Permission::Register), self.may(Permission::ReviewHold));
        let daily = [
            ("/", "0", self.t("tab-home"), true),
            ("/search", "1", self.t("common-search"), true),
            ("/cases", "", self.t("common-cases"), !self.is_for_administrator()),
            ("/upload", "8", self.t("common-upload"), self.may_upload()),
            ("/tasks", "2", self.t("tab-tasks"), true),
            ("/grants", "3", self.t("tab-grants"), self.may(Permission::Apply)),
            ("/approvals", "9", self.t("common-approvals"), self.approves()),
        ];
        let custody = [
            ("/holds", "", self.t("tab-holds"), keeps),
            ("/expiring", "", self.t("tab-expiring"), keeps),
            (
                "/dispositions",
                "",
                self.t("tab-dispositions"),
                self.may(Permission::CancelDisposition),
            ),
        ];
        let supervision = [
            ("/reviews", "4", self.t("tab-reviews"), self.supervises()),
            ("/statistics", "5", self.t("tab-statistics"), self.supervises()),
            ("/log", "", self.t("common-custody-log"), self.looks_after_system()),
        ];
        let administration = [
            ("/people", "", self.t("tab-people"), registers),
            ("/units", "", self.t("tab-units"), registers),
            ("/recorders", "", self.t("tab-recorders"), self.may(Permission::Issue)),
            ("/stations", "7", self.t("tab-stations"), self.looks_after_system()),
            ("/import", "", self.t("tab-import"), self.may(Permission::Issue)),
            (
                "/policy",
                "",
                self.t("common-policy"),
                registers || self.role() == Some(Role::Auditor),
            ),
            ("/cluster", "6", self.t("tab-system-status"), self.looks_after_system()),
            ("/first-steps", "", self.t("tab-first-steps"), self.is_for_administrator()),
        ];
        let mut groups = vec![
            self.tab_group("", &daily),
            self.tab_group(self.t("tab-custody"), &custody),
            self.tab_group(self.t("tab-supervision"), &supervision),
            self.tab_group(self.t("tab-manage"), &administration),
        ];
        let all_fit = groups.iter().map(|it| it.tabs.len()).sum::<usize>() <= TABS_IN_A_ROW_MAX;
        for group in groups.iter_mut().filter(|it| all_fit || it.tabs.len() < 2) {
            group.menu = "";
        }
        groups
    }

    /// Each row has a path, a shortcut, a label, and whether the viewer can use the screen.
    fn tab_group(
        &self,
        menu: &'static str,
        rows: &[(&'static str, &'static str, &'static str, bool)],
    ) -> TabGroup {
        let screen = self.path.split('/').nth(1).unwrap_or_default();
        let current = PARENTS.iter().find(|it| it.0 == screen).map_or(screen, |it| it.1);
        let tabs = rows.iter().filter(|it| it.3).map(|&(path, key, label, _)| Tab {
            path,
            key,
            label,
            is_current: &path[1..] == current,
        });
        TabGroup { menu, tabs: tabs.collect() }
    }
}
