//! Invitations and accounts of the console.

use custos_core::{
    accounts::AccountStatus,
    records::{Classification, ClusterMode, Person, Record},
};
use custos_wire::v1::GetPersonRequest;
use serde_json::json;

use super::Session;
use crate::{
    args::PersonInviteArgs,
    error::{CliError, Result},
    table::{OrDash, left, right},
};

pub(super) async fn invite(session: &Session<'_>, args: PersonInviteArgs) -> Result<()> {
    let known = match session.find::<GetPersonRequest>(&args.id).await?.map(|it| it.record) {
        Some(Record::Person(person)) => Some(person),
        _ => None,
    };
    let known = known.as_ref();
    let missing = || CliError::Argument {
        argument: "NAME",
        reason: format!("{} is not in the directory; give --role and --unit", args.id),
    };
    let person = Person {
        role: args.role.or(known.map(|it| it.role)).ok_or_else(missing)?,
        org_unit: args.org_unit.or(known.map(|it| it.org_unit.clone())).ok_or_else(missing)?,
        title: args.title.or_else(|| known?.title.clone()),
        certificate_no: args.certificate_no.or_else(|| known?.certificate_no.clone()),
        clearance: args
            .clearance
            .or(known.map(|it| it.clearance))
            .unwrap_or(Classification::Ordinary),
        active: known.is_none_or(|it| it.active),
        id: args.id.clone(),
    };
    let mode = session.client.signing_context().await?.mode;
    let url = session.submit(session.client.invite(person, args.valid_for.unwrap_or(0))).await?;
    session.console.print(&json!({ "person": args.id, "url": url }), [&url])?;
    session.note(&format!("give this link only to {}; it works once", args.id));
    if mode == ClusterMode::Production {
        session.note(
            "another administrator must then ask for the check code, and approve the enrolment",
        );
    }
    Ok(())
}

pub(super) async fn list(session: &Session<'_>) -> Result<()> {
    let row = |it: &AccountStatus| {
        vec![
            left("PERSON", &it.person.id),
            left("ROLE", it.person.role),
            right("PASSKEYS", it.passkeys.len()),
            left("PASSWORD", if it.has_password { "yes" } else { "no" }),
            right("FAILURES", it.failures),
            left("INVITED UNTIL", it.invited_until.or_dash()),
            left("WAITS FOR", it.change.or_dash()),
        ]
    };
    session.list(session.client.accounts(0), None, "no accounts", row, |it| it).await.map(drop)
}
