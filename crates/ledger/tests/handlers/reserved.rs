//! People cannot use the names and purposes of Custos itself. Entries of protocol 2 replay as before.

use custos_core::{
    RejectionCode as Code, Role,
    records::{CreateGrant, GrantScope, Person, UpdatePerson},
};
use custos_ledger::{
    Command, OWN_PURPOSES, ViewRequest,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    tokens::LinkTarget,
};
use custos_wire::statement::CLIP_INDEX;

use crate::{
    agency::{Agency, administrator, application, custodian, person, records},
    tokens::{link, run, target},
    world::{World, developer, policy},
};

#[test]
fn r26_no_person_gets_the_name_of_a_worker_or_of_the_installer() {
    for (protocol, expected) in [(PROTOCOL_2, Ok(())), (PROTOCOL_3, Err(Code::AlreadyExists))] {
        let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
        for (id, role, expected) in [
            ("media/2", Role::Auditor, expected),
            ("media.office", Role::Auditor, Ok(())),
            ("setup", Role::Auditor, Ok(())),
            ("setup", Role::Administrator, expected),
        ] {
            let person = Person { id: id.to_owned(), role, ..person(&administrator()) };
            assert_eq!(
                run(&mut agency, &administrator(), records(UpdatePerson { person })),
                expected,
                "{id}"
            );
        }
    }
}

#[test]
fn r26_no_person_states_a_purpose_of_the_gateway() {
    for (protocol, expected) in [(PROTOCOL_2, Ok(())), (PROTOCOL_3, Err(Code::InvalidValue))] {
        let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
        let evidence_id = agency.unassigned().evidence_id;
        let own = OWN_PURPOSES.into_iter().flat_map(<[&str; 2]>::from);
        for text in own.chain(["Read back  after the upload.", "上传后\u{200b}回读校验"]) {
            let view = link(text, LinkTarget { purpose: text.to_owned(), ..target(evidence_id) });
            let grant = CreateGrant { purpose: text.to_owned(), ..application(evidence_id) };
            for command in [view.into(), records(grant)] {
                assert_eq!(run(&mut agency, &custodian(), command), expected, "{text}");
            }
        }
        for (scope, text, expected) in [
            (GrantScope::View, CLIP_INDEX, Ok(())),
            (GrantScope::View, "上传后回读校验", expected),
            (GrantScope::Copy, CLIP_INDEX, expected),
        ] {
            let purpose = Some(text.to_owned());
            let view =
                ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
            assert_eq!(
                run(&mut agency, &developer(), Command::RecordView(view)),
                expected,
                "{text}"
            );
        }
    }
}
