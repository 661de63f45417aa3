//! Names and purposes under which Custos itself acts. With one of them, a person would look like a
//! routine check in the custody log (rule R26).

use custos_core::{
    Rejection, RejectionCode, Role, Rule, derived::WORKER_PREFIX, records::Person, text::narrow,
};
use custos_wire::statement::{CLIP_INDEX, READ_BACK, REINSPECTION};

use crate::{
    KvRead,
    apply::{checks::reject, context::find_person},
    maintenance::PROTOCOL_3,
    stored::cluster,
};

/// The purposes of a gateway's own reads, and the Chinese texts that people see in their place.
pub const OWN_PURPOSES: [(&str, &str); 3] = [
    (READ_BACK, "上传后回读校验"),
    (CLIP_INDEX, "为截取片段读取索引"),
    (REINSPECTION, "重新读取文件属性"),
];

/// Leaves out what a reader overlooks: case, width, spaces and punctuation.
fn letters(text: &str) -> String {
    narrow(text).to_lowercase().replace(|it: char| !it.is_alphanumeric(), "")
}

/// Rejects a purpose that a person has stated, if it reads like one of a gateway.
pub(crate) fn check_purpose(kv: &impl KvRead, purpose: &str) -> Result<(), Rejection> {
    let stated = letters(purpose);
    let is_own = OWN_PURPOSES
        .iter()
        .any(|(english, chinese)| stated == letters(english) || stated == *chinese);
    if !is_own || cluster::protocol(kv) < PROTOCOL_3 {
        return Ok(());
    }
    let reason = "is reserved for the checks of the gateway; state another one";
    reject(RejectionCode::InvalidValue, Rule::R18, "purpose", reason)
}

/// Somebody who has such a name already keeps it, so that the record can still be changed.
pub(super) fn check_name(kv: &impl KvRead, person: &Person) -> Result<(), Rejection> {
    let is_reserved = |it: &Person| {
        it.id.starts_with(WORKER_PREFIX) || (it.id == "setup" && it.role == Role::Administrator)
    };
    if !is_reserved(person)
        || find_person(kv, &person.id).is_some_and(|it| is_reserved(&it))
        || cluster::protocol(kv) < PROTOCOL_3
    {
        return Ok(());
    }
    let reason = format!(
        "is reserved: media workers have the names {WORKER_PREFIX}…, and the installer is the administrator setup"
    );
    reject(RejectionCode::AlreadyExists, Rule::R26, "id", reason)
}
