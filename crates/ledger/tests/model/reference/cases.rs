//! Cases.

use custos_core::{
    Actor, Role,
    Rule::{I8, I10, R1, R7, R9, R13, R19, R26},
    Stage,
    records::{
        ArchiveCase, Attribution, Case, CaseState, CaseType, ChangeCaseStage, Classification,
        ClassifyCase, CloseCase, CreateCase, MissingItem, ReopenCase, Requirement, UpdateCase,
    },
};

use super::{Check, EvidenceLifecycle, Model, Permission};

const OFFICERS_MAX: usize = 32;
const PARTIES_MAX: usize = 64;

/// Evidence that a case needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Missing {
    Nothing,
    /// Only audio-visual evidence of a stage.
    AudioVisual,
    /// Any evidence of a stage.
    Stage,
}

impl Check<'_> {
    pub(super) fn check_create_case(&self, it: &CreateCase) {
        self.check_permission(Permission::Case, self.known_unit(&it.org_unit));
        match self.units.get(&it.org_unit) {
            None => self.somehow("org_unit"),
            Some(org_unit) => self.when(!org_unit.active, R26, "org_unit"),
        }
        self.id("case", &it.case, 128);
        self.when(self.cases.contains_key(&it.case), R26, "case");
        self.text_if("title", it.title.as_deref(), 256);
        self.text_if("location", it.location.as_deref(), 256);
        self.check_custodian(&it.custodian, &it.org_unit);
        self.when(it.officers.len() > OFFICERS_MAX, I10, "officers");
        self.when(it.parties.len() > PARTIES_MAX, I10, "parties");
        self.check_officers(&it.officers, &it.org_unit);
        self.when(is_twice(&it.officers), R7, "officers");
        self.check_clearance(it.classification, "classification");
    }

    fn check_custodian(&self, custodian: &str, org_unit: &str) {
        let is_right = self.persons.get(custodian).is_some_and(|person| {
            person.active
                && person.role == Role::Custodian
                && self.is_within(org_unit, &person.org_unit)
        });
        if !is_right {
            self.absent(R26, "custodian");
        }
    }

    fn check_officers(&self, officers: &[String], org_unit: &str) {
        let is_right = |number: &String| {
            self.persons.values().any(|person| {
                is_certified(person, number)
                    && self.agency_of(&person.org_unit) == self.agency_of(org_unit)
            })
        };
        if !officers.iter().all(is_right) {
            self.absent(R7, "officers");
        }
    }

    fn check_case(&self, permission: Permission, case: &str) -> Option<&Case> {
        let found = self.cases.get(case);
        match found {
            Some(found) => {
                self.check_permission(permission, Some(&found.org_unit));
                self.check_clearance(found.classification, "clearance");
            }
            None => {
                self.check_role(permission);
                self.unknown("case");
                self.id("case", case, 128);
            }
        }
        found
    }

    pub(super) fn check_update_case(&self, it: &UpdateCase) {
        self.text("reason", &it.reason, 512);
        self.text_if("title", it.title.as_deref(), 256);
        self.text_if("location", it.location.as_deref(), 256);
        let Some(case) = self.check_case(Permission::Case, &it.case) else { return };
        self.when(case.state == CaseState::Archived, R13, "case");
        if let Some(custodian) = &it.custodian {
            self.check_custodian(custodian, &case.org_unit);
        }
        self.check_officers(&it.add_officers, &case.org_unit);
        self.when(it.add_officers.iter().any(|it| case.officers.contains(it)), R7, "officers");
        let is_absent = |it: &String| !case.officers.contains(it);
        self.when(it.remove_officers.iter().any(is_absent), R7, "officers");
        self.when(is_twice(&it.remove_officers), R7, "officers");
        self.when(is_twice(&it.add_officers), R7, "officers");
        let is_back = it.add_officers.iter().any(|officer| it.remove_officers.contains(officer));
        self.when(is_back, R7, "officers");
        let stays = case.officers.iter().filter(|officer| !it.remove_officers.contains(officer));
        let stay: Vec<&String> = stays.chain(&it.add_officers).collect();
        self.when(stay.len() > OFFICERS_MAX, I10, "officers");
        self.when(case.parties.len() + it.add_parties.len() > PARTIES_MAX, I10, "parties");
        let is_past = self.stages_of(case.case_type).first() != Some(&case.stage);
        let lacks = is_past && !it.remove_officers.is_empty();
        self.when(lacks && self.certified(stay.into_iter()) < 2, R7, "remove_officers");
        let is_same =
            |new: &Option<String>, old: Option<&String>| new.is_none() || new.as_ref() == old;
        let is_nothing = is_same(&it.title, case.title.as_ref())
            && is_same(&it.location, case.location.as_ref())
            && is_same(&it.custodian, Some(&case.custodian))
            && it.add_officers.is_empty()
            && it.remove_officers.is_empty()
            && it.add_parties.is_empty();
        self.when(is_nothing, R26, "case");
    }

    pub(super) fn check_change_case_stage(&self, it: &ChangeCaseStage) {
        self.text_if("reason", it.reason.as_deref(), 512);
        let Some(case) = self.check_case(Permission::Case, &it.case) else { return };
        self.when(case.state != CaseState::Open, R13, "case");
        self.when(it.stage == Stage::Archiving, R13, "stage");
        let stages = self.stages_of(case.case_type);
        let at = |stage: Stage| stages.iter().position(|it| *it == stage);
        let Some(to) = at(it.stage) else { return self.rule(R1, "stage") };
        let Some(from) = at(case.stage) else {
            // A later policy removed the stage: the case can move to any other, as from the first.
            return self.when(self.certified(case.officers.iter()) < 2, R7, "officers");
        };
        self.when(to == from || to > from + 1, R1, "stage");
        self.when(to < from && it.reason.is_none(), R26, "reason");
        let leaves = from == 0 && to != from;
        self.when(leaves && self.certified(case.officers.iter()) < 2, R7, "officers");
    }

    pub(super) fn check_close_case(&self, it: &CloseCase) {
        self.text("reason", &it.reason, 512);
        let Some(case) = self.check_case(Permission::Case, &it.case) else { return };
        self.when(case.state != CaseState::Open, R13, "case");
        self.when(self.certified(case.officers.iter()) < 2, R7, "officers");
    }

    pub(super) fn check_archive_case(&self, it: &ArchiveCase) {
        self.text_if("override_reason", it.override_reason.as_deref(), 512);
        let Some(case) = self.check_case(Permission::Archive, &it.case) else { return };
        self.when(case.state != CaseState::Closed, R13, "case");
        if it.override_reason.is_none() {
            match self.missing_in(case) {
                Missing::Nothing => {}
                Missing::AudioVisual => self.rule(R9, "override_reason"),
                Missing::Stage => self.rule(R1, "override_reason"),
            }
        }
    }

    pub(super) fn check_reopen_case(&self, it: &ReopenCase) {
        self.text("reason", &it.reason, 512);
        let Some(case) = self.check_case(Permission::Reopen, &it.case) else { return };
        self.when(case.state == CaseState::Open, R13, "case");
        let is_one = self.is_stage_of(case.case_type, it.stage);
        self.when(!is_one || it.stage == Stage::Archiving, R1, "stage");
    }

    pub(super) fn check_classify_case(&self, it: &ClassifyCase) {
        self.text("reason", &it.reason, 512);
        let Some(case) = self.check_case(Permission::Classify, &it.case) else { return };
        let request = (case.requested_classification, case.classification_request.as_ref());
        self.check_classify(Some(&case.org_unit), case.classification, request, it.classification);
    }

    /// Rules for classifying cases and evidence.
    pub(super) fn check_classify(
        &self,
        org_unit: Option<&str>,
        is: Classification,
        requested: (Option<Classification>, Option<&Attribution>),
        to: Classification,
    ) {
        self.when(to == is, R19, "classification");
        self.check_clearance(to, "classification");
        if to < is
            && let (Some(lower), Some(first)) = requested
        {
            self.when(lower != to, R19, "classification");
            self.when(first.actor == self.actor.name, I8, "actor");
            self.check_permission(Permission::Agree, org_unit);
        }
    }
}

impl Model {
    /// Number of active certified officers.
    fn certified<'a>(&self, officers: impl Iterator<Item = &'a String>) -> usize {
        officers
            .filter(|number| self.persons.values().any(|person| is_certified(person, number)))
            .count()
    }

    pub(super) fn do_create_case(&mut self, it: &CreateCase) -> Case {
        let case = Case {
            id: it.case.clone(),
            case_type: it.case_type,
            org_unit: it.org_unit.clone(),
            title: it.title.clone(),
            location: it.location.clone(),
            officers: it.officers.clone(),
            parties: it.parties.clone(),
            custodian: it.custodian.clone(),
            classification: it.classification,
            requested_classification: None,
            classification_request: None,
            stage: self.stages_of(it.case_type)[0],
            state: CaseState::Open,
            opened_at: self.now,
            closed_at: None,
            archive_due: None,
            archived_at: None,
            major: None,
            legal_review: None,
            archived_without: Vec::new(),
            reason: None,
        };
        self.cases.insert(it.case.clone(), case.clone());
        self.classes.insert(it.case.clone(), [it.classification].into());
        case
    }

    pub(super) fn do_update_case(&mut self, it: &UpdateCase) -> Case {
        self.change(&it.case, Some(&it.reason), |case| {
            case.title = it.title.clone().or(case.title.take());
            case.location = it.location.clone().or(case.location.take());
            if let Some(custodian) = &it.custodian {
                case.custodian.clone_from(custodian);
            }
            case.officers.retain(|officer| !it.remove_officers.contains(officer));
            case.officers.extend(it.add_officers.iter().cloned());
            case.parties.extend(it.add_parties.iter().cloned());
        })
    }

    fn change(&mut self, id: &str, reason: Option<&str>, change: impl FnOnce(&mut Case)) -> Case {
        let case = self.cases.get_mut(id).expect("checked before");
        change(case);
        case.reason = reason.map(str::to_owned);
        case.clone()
    }

    pub(super) fn do_change_case_stage(&mut self, it: &ChangeCaseStage) -> Case {
        self.change(&it.case, it.reason.as_deref(), |case| case.stage = it.stage)
    }

    pub(super) fn do_close_case(&mut self, it: &CloseCase) -> Case {
        let (now, days) = (self.now, self.policy().archive_days);
        self.change(&it.case, Some(&it.reason), |case| {
            case.stage = Stage::Archiving;
            case.state = CaseState::Closed;
            case.closed_at = Some(now);
            case.archive_due = Some(now.plus_days(days));
        })
    }

    pub(crate) fn missing_in(&self, case: &Case) -> Missing {
        let mut lack = Missing::Nothing;
        for stage in self.stages_of(case.case_type) {
            let (items, audio_visual) = self.filed_under(&case.id, stage);
            let is_needed = self.audio_visual_stages_of(case.case_type).contains(&stage);
            if items == 0 {
                return Missing::Stage;
            }
            if is_needed && audio_visual == 0 {
                lack = Missing::AudioVisual;
            }
        }
        lack
    }

    /// Number of items of a stage, and how many of them are audio-visual.
    pub(crate) fn filed_under(&self, case: &str, stage: Stage) -> (u32, u32) {
        let mut counts = (0, 0);
        for evidence in self.evidence.values() {
            let EvidenceLifecycle::Sealed(sealed) = &evidence.lifecycle else { continue };
            let metadata = &sealed.metadata;
            if metadata.case.as_deref() == Some(case) && metadata.stage == Some(stage) {
                counts.0 += 1;
                counts.1 += u32::from(sealed.record.descriptor.kind.is_audio_visual());
            }
        }
        counts
    }

    pub(super) fn do_archive_case(&mut self, it: &ArchiveCase) -> Case {
        let (now, case) = (self.now, &self.cases[&it.case]);
        let lacks = |stage| {
            let is_needed = self.audio_visual_stages_of(case.case_type).contains(&stage);
            let requirement = match self.filed_under(&case.id, stage) {
                (0, _) => Requirement::Evidence,
                (_, 0) if is_needed => Requirement::AudioVisual,
                _ => return None,
            };
            Some(MissingItem { stage, requirement, names: Vec::new(), evidence: None })
        };
        let missing = self.stages_of(case.case_type).into_iter().filter_map(lacks).collect();
        self.change(&it.case, it.override_reason.as_deref(), |case| {
            case.archived_without = missing;
            case.state = CaseState::Archived;
            case.archived_at = Some(now);
        })
    }

    pub(super) fn is_stage_of(&self, case_type: CaseType, stage: Stage) -> bool {
        self.stages_of(case_type).contains(&stage)
    }

    pub(super) fn do_reopen_case(&mut self, it: &ReopenCase) -> Case {
        self.change(&it.case, Some(&it.reason), |case| {
            case.state = CaseState::Open;
            case.stage = it.stage;
            case.archive_due = None;
            case.archived_without.clear();
        })
    }

    pub(super) fn do_classify_case(&mut self, actor: &Actor, it: &ClassifyCase) -> Case {
        let attribution = self.attribution(actor, &it.reason);
        let case = self.change(&it.case, Some(&it.reason), |case| {
            classify(
                &mut case.classification,
                &mut case.requested_classification,
                &mut case.classification_request,
                it.classification,
                attribution,
            );
        });
        let classes = self.classes.get_mut(&it.case).expect("checked before");
        classes.insert(case.classification);
        case
    }
}

/// Sets a higher or confirmed classification, or records the request for a lower one.
pub(super) fn classify(
    is: &mut Classification,
    requested_classification: &mut Option<Classification>,
    classification_request: &mut Option<Attribution>,
    to: Classification,
    attribution: Attribution,
) {
    if to > *is || requested_classification.is_some() {
        *is = to;
        *requested_classification = None;
        *classification_request = None;
    } else {
        *requested_classification = Some(to);
        *classification_request = Some(attribution);
    }
}

fn is_twice(officers: &[String]) -> bool {
    (1..officers.len()).any(|number| officers[..number].contains(&officers[number]))
}

fn is_certified(person: &custos_core::records::Person, number: &str) -> bool {
    person.active
        && person.role == Role::Officer
        && person.certificate_no.as_deref() == Some(number)
}
