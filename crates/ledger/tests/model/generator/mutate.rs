//! Changes one value of a valid request.

use custos_core::{
    Actor, Blake3Hash, EvidenceId, EvidenceKind, Role, Stage, Timestamp,
    records::{
        Attribution, ByteRange, Classification, HoldReason, Party, RecordsCommand, RecordsPolicy,
    },
};

use super::{Generator, Sent};
use crate::{
    reference::{DAY_MS, Model},
    request::{Put, Request, View},
    world::size_of,
};

impl Generator {
    pub(super) fn mutate(&mut self, model: &Model, sent: &mut Sent) {
        let party = self.party(model, &sent.1);
        match (self.rng.below(10), party) {
            (0 | 1, _) => sent.0 = self.anyone(model),
            (2, _) => sent.0 = self.impostor(model),
            (3..7, Some(party)) => sent.0 = party,
            _ => match &mut sent.1 {
                Request::Put(put) => self.mutate_put(model, put),
                Request::Seal(_) | Request::Abort(_) | Request::Restore(_) => {
                    sent.0 = self.anyone(model);
                }
                Request::View(view) => self.mutate_view(view),
                Request::Records(command) => {
                    if self.rng.chance(25) {
                        self.mutate_text(command);
                    } else {
                        self.mutate_records(model, command);
                    }
                }
            },
        }
    }

    /// An actor who already took part where another one must, or one of the same role.
    fn party(&mut self, model: &Model, request: &Request) -> Option<Actor> {
        let Request::Records(command) = request else { return None };
        let attributions: Vec<&Attribution> = match &**command {
            RecordsCommand::ApproveDisposition(it) => {
                let found = model.disposition(&it.disposition)?;
                found.approvals.iter().chain([&found.proposed]).collect()
            }
            RecordsCommand::ConfirmClock(_) => model.confirmed_by.iter().collect(),
            RecordsCommand::ClassifyCase(it) => {
                model.cases.get(&it.case)?.classification_request.iter().collect()
            }
            RecordsCommand::ClassifyEvidence(it) => {
                model.sealed(it.evidence)?.metadata.classification_request.iter().collect()
            }
            RecordsCommand::ReleaseHold(it) => {
                let hold = model.hold(&it.hold)?;
                hold.release_requested.iter().chain([&hold.placed]).collect()
            }
            RecordsCommand::ApproveGrant(it) => vec![&model.grant(&it.grant)?.applied],
            RecordsCommand::DenyGrant(it) => vec![&model.grant(&it.grant)?.applied],
            _ => return None,
        };
        let attribution = *self.rng.pick(&attributions)?;
        let mut all = Self::actors(model);
        if self.rng.chance(50) {
            all.retain(|actor| actor.name == attribution.actor);
        } else {
            all.retain(|actor| actor.role == attribution.role && model.unit_of(actor).is_some());
        }
        self.rng.pick(&all).cloned()
    }

    /// An actor in a role without registration.
    fn impostor(&mut self, model: &Model) -> Actor {
        let mut actor = self.anyone(model);
        if actor.role.is_person() {
            actor.role = self.rng.one(&[Role::Administrator, Role::UnitHead, Role::Auditor]);
        } else {
            actor = crate::world::actor("nobody", Role::Custodian);
        }
        actor
    }

    fn mutate_put(&mut self, model: &Model, put: &mut Put) {
        let cases: Vec<_> = model.cases.keys().cloned().collect();
        if let Some(case) = self.rng.pick(&cases) {
            put.descriptor.case = Some(case.clone());
        }
        put.descriptor.stage = Some(self.rng.one(Stage::ALL));
    }

    fn mutate_view(&mut self, view: &mut View) {
        match self.rng.below(6) {
            0 => view.end = size_of(view.evidence) + 1,
            1 => view.scope = custos_core::records::GrantScope::Original,
            2 => view.grant = Some("G99".to_owned()),
            3 => view.start = 0,
            4 => view.purpose = Some("a\u{7}".to_owned()),
            _ => view.end = size_of(view.evidence),
        }
    }

    fn bad_text(&mut self) -> String {
        match self.rng.below(3) {
            0 => String::new(),
            1 => "two\nlines".to_owned(),
            _ => "执".repeat(1400),
        }
    }

    /// Sets a text of the command to an invalid one.
    fn mutate_text(&mut self, command: &mut RecordsCommand) {
        let bad = self.bad_text();
        match command {
            RecordsCommand::UpdateOrgUnit(it) => match self.rng.below(2) {
                0 => it.org_unit.title = bad,
                _ => it.org_unit.id = self.bad_id(65),
            },
            RecordsCommand::UpdatePerson(it) => it.person.id = self.bad_id(65),
            RecordsCommand::UpdateRecorder(it) => it.recorder.id = self.bad_id(65),
            RecordsCommand::UpdateStation(it) => it.station.id = self.bad_id(65),
            RecordsCommand::CreateCase(it) => it.case = self.bad_id(129),
            RecordsCommand::ConfirmClock(it) => it.reason = bad,
            RecordsCommand::UpdateCase(it) => it.reason = bad,
            RecordsCommand::ChangeCaseStage(it) => it.reason = Some(bad),
            RecordsCommand::CloseCase(it) => it.reason = bad,
            RecordsCommand::ArchiveCase(it) => it.override_reason = Some(bad),
            RecordsCommand::ReopenCase(it) => it.reason = bad,
            RecordsCommand::ClassifyCase(it) => it.reason = bad,
            RecordsCommand::AssignEvidence(it) => it.reason = Some(bad),
            RecordsCommand::CreateNote(it) => {
                it.text = self.rng.one(&[String::new(), "执".repeat(1400), "\u{7}".to_owned()]);
            }
            RecordsCommand::UpdateEvidence(it) => it.reason = bad,
            RecordsCommand::ClassifyEvidence(it) => it.reason = bad,
            RecordsCommand::ExtendRetention(it) => it.reason = bad,
            RecordsCommand::CreateMediaCopy(it) => match self.rng.below(3) {
                0 => it.medium = bad,
                1 => it.location = bad,
                _ => it.reason = bad,
            },
            RecordsCommand::CreateHold(it) => it.text = Some("a\nb".to_owned()),
            RecordsCommand::ReleaseHold(it) => it.reason = bad,
            RecordsCommand::CreateGrant(it) => it.purpose = bad,
            RecordsCommand::ApproveGrant(it) => it.reason = bad,
            RecordsCommand::DenyGrant(it) => it.reason = bad,
            RecordsCommand::RevokeGrant(it) => it.reason = bad,
            RecordsCommand::CreateDisposition(it) => it.reason = bad,
            RecordsCommand::ApproveDisposition(it) => it.reason = bad,
            RecordsCommand::CancelDisposition(it) => it.reason = bad,
            RecordsCommand::ReportInvalidPolicy(it) => it.error = bad,
            RecordsCommand::UpdatePolicy(_)
            | RecordsCommand::CreateRelation(_)
            | RecordsCommand::ExecuteDisposition(_)
            | RecordsCommand::CompleteDestruction(_) => {}
            _ => crate::request::not_modelled(),
        }
    }

    fn bad_id(&mut self, too_long: usize) -> String {
        match self.rng.below(4) {
            0 => String::new(),
            1 => "with blank".to_owned(),
            2 => "a,b".to_owned(),
            _ => "x".repeat(too_long),
        }
    }

    fn mutate_records(&mut self, model: &Model, command: &mut RecordsCommand) {
        let unknown = EvidenceId::from_bytes([0xee; 16]);
        match command {
            RecordsCommand::UpdateOrgUnit(it) => {
                it.org_unit.parent = self.rng.one(&[
                    None,
                    Some("nowhere".to_owned()),
                    Some(it.org_unit.id.clone()),
                    Some("east".to_owned()),
                ]);
            }
            RecordsCommand::UpdatePerson(it) => match self.rng.below(5) {
                0 => it.person.role = self.rng.one(&[Role::System, Role::Station]),
                1 => it.person.org_unit = "nowhere".to_owned(),
                2 => it.person.certificate_no = None,
                3 => it.person.certificate_no = Some("N1".to_owned()),
                _ => it.person.id = "adm.one".to_owned(),
            },
            RecordsCommand::UpdateRecorder(it) => match self.rng.below(3) {
                0 => it.recorder.signing_key = Some("12".to_owned()),
                1 => it.recorder.issued_to = Some("off.old".to_owned()),
                _ => it.recorder.org_unit = "nowhere".to_owned(),
            },
            RecordsCommand::UpdateStation(it) => it.station.org_unit = "nowhere".to_owned(),
            RecordsCommand::UpdatePolicy(it) => self.mutate_policy(&mut it.policy),
            RecordsCommand::CreateCase(it) => match self.rng.below(5) {
                0 => it.custodian = "off.a".to_owned(),
                1 => {
                    let number = self.rng.one(&["N1", "M1"]).to_owned();
                    let count = self.rng.one(&[2, 33]);
                    it.officers = vec![number; count];
                }
                2 => it.parties = vec![party(); 65],
                3 => it.officers.push("N-none".to_owned()),
                _ => it.org_unit = "nowhere".to_owned(),
            },
            RecordsCommand::UpdateCase(it) => match self.rng.below(6) {
                0 => it.case = "C-none".to_owned(),
                1 => it.custodian = Some("off.a".to_owned()),
                2 => {
                    let number = self.rng.one(&["M-none", "N2", "M2"]).to_owned();
                    let count = self.rng.one(&[1, 2]);
                    it.add_officers.extend(vec![number; count]);
                }
                3 => it.remove_officers.push("M-none".to_owned()),
                4 => it.add_parties = vec![party(); 65],
                _ => {
                    it.custodian = None;
                    (it.title, it.location) = (None, None);
                    it.add_officers.clear();
                    it.remove_officers.clear();
                    it.add_parties.clear();
                }
            },
            RecordsCommand::ChangeCaseStage(it) => match self.rng.below(3) {
                0 => it.stage = self.rng.one(Stage::ALL),
                1 => it.reason = None,
                _ => it.stage = Stage::Archiving,
            },
            RecordsCommand::CloseCase(it) => it.case = self.a_case(model),
            RecordsCommand::ArchiveCase(it) => it.override_reason = None,
            RecordsCommand::ReopenCase(it) => it.stage = self.rng.one(Stage::ALL),
            RecordsCommand::ClassifyCase(it) => {
                it.classification = self.rng.one(Classification::ALL)
            }
            RecordsCommand::AssignEvidence(it) => match self.rng.below(4) {
                0 => it.evidence = unknown,
                1 => it.case = self.a_case(model),
                2 => it.stage = self.rng.one(Stage::ALL),
                _ => it.reason = None,
            },
            RecordsCommand::CreateNote(it) => it.supersedes = Some(77),
            RecordsCommand::UpdateEvidence(it) => match self.rng.below(7) {
                0 => it.descriptor.kind = self.rng.one(EvidenceKind::ALL),
                1 => it.descriptor.case = Some(self.a_case(model)),
                2 => it.descriptor.stage = Some(self.rng.one(Stage::ALL)),
                3 => it.descriptor.recording = Some("rec-9".to_owned()),
                4 => {
                    if it.descriptor.recording.is_some() {
                        it.descriptor.sequence = Some(9);
                    }
                }
                5 => it.descriptor.classification = Some(self.rng.one(Classification::ALL)),
                _ => it.descriptor.location = Some(String::new()),
            },
            RecordsCommand::CreateRelation(it) => {
                it.related_evidence = self.rng.one(&[it.evidence, unknown]);
            }
            RecordsCommand::ClassifyEvidence(it) => {
                it.classification = self.rng.one(Classification::ALL)
            }
            RecordsCommand::ExtendRetention(it) => {
                let days = self.rng.one(&[1, 37_000]);
                it.until = Timestamp::from_millis(model.now.as_millis() + days * DAY_MS);
            }
            RecordsCommand::CreateMediaCopy(it) => it.blake3 = Blake3Hash([0; 32]),
            other => self.mutate_more(model, other),
        }
    }

    fn mutate_more(&mut self, model: &Model, command: &mut RecordsCommand) {
        let unknown = EvidenceId::from_bytes([0xee; 16]);
        let now = model.now.as_millis();
        match command {
            RecordsCommand::CreateHold(it) => match self.rng.below(5) {
                0 => it.target = custos_core::records::EvidenceFilter::default(),
                1 => (it.reason, it.text) = (HoldReason::Other, None),
                2 => {
                    let away_ms = self.rng.one(&[0, -1, 3700 * DAY_MS]);
                    it.review_at = Some(Timestamp::from_millis(now + away_ms));
                }
                3 => it.target.evidence = Some(unknown),
                _ => it.target.case = Some("C-none".to_owned()),
            },
            RecordsCommand::ReleaseHold(it) => it.hold = self.numbered('H', model.holds.len()),
            RecordsCommand::CreateGrant(it) => match self.rng.below(5) {
                0 => it.evidence.clear(),
                1 => it.case = Some(self.a_case(model)),
                2 => it.purpose = String::new(),
                3 => {
                    let start = self.rng.any() % 1400;
                    it.range = Some(ByteRange { start, end: self.rng.any() % 1400 });
                }
                _ => it.evidence.push(self.any_evidence(model)),
            },
            RecordsCommand::DenyGrant(it) => it.grant = self.numbered('G', model.grants.len()),
            RecordsCommand::ApproveGrant(it) => match self.rng.below(3) {
                0 => it.max_uses = 1001,
                1 => {
                    let days = i64::from(model.policy().max_grant_days);
                    let away_ms = self.rng.one(&[0, -1, days * DAY_MS + 1]);
                    it.valid_until = Some(Timestamp::from_millis(now + away_ms));
                }
                _ => it.grant = self.numbered('G', model.grants.len()),
            },
            RecordsCommand::RevokeGrant(it) => it.grant = self.numbered('G', model.grants.len()),
            RecordsCommand::CreateDisposition(it) => match self.rng.below(3) {
                0 => it.evidence.clear(),
                1 => it.evidence.push(it.evidence[0]),
                _ => it.evidence.push(self.any_evidence(model)),
            },
            RecordsCommand::ApproveDisposition(it) => {
                it.disposition = self.numbered('D', model.dispositions.len());
            }
            RecordsCommand::CancelDisposition(it) => {
                it.disposition = self.numbered('D', model.dispositions.len());
            }
            RecordsCommand::ExecuteDisposition(it) => {
                it.disposition = self.numbered('D', model.dispositions.len());
            }
            RecordsCommand::CompleteDestruction(it) => match self.rng.below(2) {
                0 => it.disposition = self.numbered('D', model.dispositions.len()),
                _ => it.evidence = self.any_evidence(model),
            },
            _ => {}
        }
    }

    /// ID of an existing record or of the next one.
    fn numbered(&mut self, prefix: char, count: usize) -> String {
        format!("{prefix}{}", 1 + self.rng.below(count + 1))
    }

    fn a_case(&mut self, model: &Model) -> String {
        let cases: Vec<_> = model.cases.keys().cloned().collect();
        self.choose(&cases, &cases, "C-none".to_owned())
    }

    fn mutate_policy(&mut self, policy: &mut RecordsPolicy) {
        let case_type = policy.case_types.first_mut();
        match self.rng.below(18) {
            0 => policy.min_retention_days = self.rng.one(&[364, policy.min_retention_days - 1]),
            1 => drop(policy.kinds.pop()),
            2 => policy.kinds[0].retention_days = 300,
            3 => policy.kinds[1].retention_days = 36_601,
            4 => policy.classifications.iter_mut().for_each(|it| it.retention_days = 1),
            5 => policy.archive_days = self.rng.one(&[0, 31]),
            6 => policy.response_days = self.rng.one(&[0, 61]),
            7 => policy.max_grant_days = self.rng.one(&[0, 367]),
            8 => policy.grace_days = self.rng.one(&[0, 367]),
            9 => policy.hold_review_days = self.rng.one(&[0, 3661]),
            10 => policy.recorder_silent_days = self.rng.one(&[0, 36_601]),
            11 => policy.late_after_hours = 0,
            12 => policy.clock_tolerance_seconds = 0,
            13 => {
                let twice = policy.case_types[0].clone();
                policy.case_types.push(twice);
            }
            14 => case_type.into_iter().for_each(|it| it.stages.reverse()),
            15 => case_type.into_iter().for_each(|it| {
                it.audio_visual.clear();
                it.stages.clear();
            }),
            16 => case_type.into_iter().for_each(|it| it.retention_days = 1),
            _ => case_type.into_iter().for_each(|it| it.audio_visual = Stage::ALL.to_vec()),
        }
    }
}

fn party() -> Party {
    Party { name: "王五".to_owned(), role: "respondent".to_owned() }
}
