//! The tabs of the header. Each role sees only the screens that it can use.

use custos_core::Role;
use custos_ledger::tokens::Permission;

use crate::page::Page;

pub(crate) struct Tab {
    pub(crate) path: &'static str,
    /// The shortcut, which is the same for all roles; empty if there is none.
    pub(crate) key: &'static str,
    pub(crate) label: &'static str,
}

impl Page {
    pub(crate) fn tabs(&self) -> Vec<Tab> {
        let registers = self.may(Permission::Register);
        // Officers read their own figures and findings.
        let supervises = self.may(Permission::Supervise) || self.role() == Some(Role::Officer);
        let approves = registers || self.may(Permission::Approve) || self.may(Permission::Propose);
        let looks_after_system = registers || self.may(Permission::Watch);
        let tabs = [
            ("/first-steps", "", self.t("First steps", "初始设置"), self.is_for_administrator()),
            ("/search", "1", self.t("Search", "检索"), true),
            ("/upload", "8", self.t("Upload", "上传"), self.may_upload()),
            ("/tasks", "2", self.t("Tasks", "待办"), true),
            ("/grants", "3", self.t("Grants", "许可"), self.may(Permission::Apply)),
            ("/approvals", "9", self.t("Approvals", "审批"), approves),
            ("/reviews", "4", self.t("Reviews", "抽查"), supervises),
            ("/statistics", "5", self.t("Statistics", "统计"), supervises),
            ("/people", "", self.t("People", "人员"), registers),
            ("/units", "", self.t("Units", "部门"), registers),
            ("/stations", "7", self.t("Stations", "采集站"), looks_after_system),
            ("/cluster", "6", self.t("Cluster", "集群"), looks_after_system),
        ];
        let shown =
            |(path, key, label, is_usable)| bool::then_some(is_usable, Tab { path, key, label });
        tabs.into_iter().filter_map(shown).collect()
    }
}
