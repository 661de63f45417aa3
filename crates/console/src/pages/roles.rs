//! The roles of people: what each is for, and which ones an office lacks.

use std::collections::HashSet;

use custos_core::Role;
use custos_ledger::staffing::Staffing;

use super::{directory::Units, people::Member};
use crate::{
    page::Page,
    table::{Button, Cell, Table, Tone},
};

pub(super) const OF_PEOPLE: &[Role] = &[
    Role::Officer,
    Role::Auxiliary,
    Role::Custodian,
    Role::UnitHead,
    Role::Reviewer,
    Role::Auditor,
    Role::Administrator,
    Role::Integration,
];
const NAMED_UNITS_MAX: usize = 5;

pub(super) fn purpose(page: &Page, role: &Role) -> &'static str {
    match role {
        Role::Officer => page.t(
            "Uploads and watches own recordings, and handles cases.",
            "上传并查阅本人的记录，办理案件。",
        ),
        Role::Auxiliary => page.t(
            "Assists officers and uploads, but signs nothing.",
            "协助执法并上传记录，不能签署。",
        ),
        Role::Custodian => page.t(
            "Uploads, watches, files and archives the evidence of the unit.",
            "上传、查阅、整理并归档本部门的证据。",
        ),
        Role::UnitHead => page.t(
            "Watches the evidence of the unit, and approves access and destruction.",
            "查阅本部门的证据，审批调阅和销毁。",
        ),
        Role::Reviewer => page.t(
            "Checks samples of recordings, and gives legal reviews.",
            "抽查音像记录，进行法制审核。",
        ),
        Role::Auditor => page.t(
            "Watches and checks the evidence of the whole agency, and approves destruction.",
            "查阅并监督全单位的证据，审批销毁。",
        ),
        Role::Administrator => page.t(
            "Manages people, units and stations, and cannot watch evidence.",
            "管理人员、部门和采集站，不能查阅证据。",
        ),
        _ => page.t(
            "Another system, which reads records but no content.",
            "其他系统，可读取记录，不能读取证据内容。",
        ),
    }
}

/// Returns the roles that an office needs, each with what cannot be done without it.
fn needed(page: &Page) -> [(Role, &'static str); 6] {
    [
        (Role::Administrator, page.t(
            "Without a second one, the setup does not end, and nobody checks your changes.",
            "没有第二位管理员，初始设置就无法结束，也无人复核您的变更。",
        )),
        (Role::Custodian, page.t(
            "No case can be opened or archived, and nobody can propose to destroy expired evidence.",
            "无法立案和归档，也无人能提议销毁到期证据。",
        )),
        (Role::UnitHead, page.t(
            "Nobody can approve a copy, a share or a package for a court, and nothing can be destroyed.",
            "无人能审批复制、分享和向法院移送证据，也无法销毁证据。",
        )),
        (Role::Officer, page.t(
            "A case needs two officers, and a recording names those who made it.",
            "办案须有两名执法人员，音像记录也须注明执法人员。",
        )),
        (Role::Auditor, page.t(
            "Nothing can be destroyed, and nobody can confirm a restore or a corrected clock with you.",
            "无法销毁证据，也无人能与您共同确认数据恢复或时钟校正。",
        )),
        (Role::Reviewer, page.t(
            "Only an auditor can give the legal review that a major decision needs.",
            "重大决定所需的法制审核只能由审计员进行。",
        )),
    ]
}

pub(super) fn count(staffing: &Staffing, role: Role) -> usize {
    staffing.groups.iter().filter(|it| it.role == role).map(|it| it.people).sum()
}

/// Returns the titles of the units with officers that no holder of a role is in or above.
fn uncovered<'a>(units: &'a Units, staffing: &Staffing, role: Role) -> Vec<&'a str> {
    let units_of = |role| -> HashSet<_> {
        staffing.groups.iter().filter(|it| it.role == role).map(|it| &it.org_unit).collect()
    };
    let (staffed, covered) = (units_of(Role::Officer), units_of(role));
    let lacks = |id: &String| {
        staffed.contains(id) && !units.path(id).iter().any(|it| covered.contains(&it.id))
    };
    units.active().filter(|it| lacks(&it.id)).map(|it| &*it.title).take(NAMED_UNITS_MAX).collect()
}

/// Lists the roles that are missing.
pub(super) fn missing(
    page: &Page,
    units: &Units,
    staffing: &Staffing,
    newcomers: &[Member],
) -> Table {
    let row = |(role, consequence)| {
        let (text, places) = match (role, count(staffing, role)) {
            (_, 0) => (page.t("Nobody", "空缺"), Vec::new()),
            (Role::Administrator | Role::Officer, 1) => (page.t("Only one", "仅一人"), Vec::new()),
            (Role::Custodian | Role::UnitHead, _) => {
                let places = Some(uncovered(units, staffing, role)).filter(|it| !it.is_empty())?;
                (page.t("Not in every unit", "部分部门空缺"), places)
            }
            _ => return None,
        };
        let state = match newcomers.iter().any(|it| it.person.role == role) {
            true => Cell::tag(Tone::Plain, page.t("Invited", "已邀请")),
            false => Cell::tag(Tone::Alert, text),
        };
        let cells = [
            Cell::text(page.name(role)).note(consequence),
            state.note(places.join(page.t(", ", "、"))),
        ];
        Some((cells, vec![Button::opens("invite", page.t("Invite", "邀请")).with("role", role)]))
    };
    let headings = [
        page.t("Role, and what is impossible without it", "角色及其空缺的影响"),
        page.t("State", "状态"),
    ];
    Table::new(page, headings, needed(page).into_iter().filter_map(row))
        .if_empty(page.t("Every role is filled.", "各角色均已配齐。"))
}
