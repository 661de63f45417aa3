//! The policy as a TOML file that an agency edits. `docs/examples/policy.toml` documents every key.

use std::collections::BTreeMap;

use custos_core::{
    EvidenceKind, Role, Rule, Stage,
    records::{
        CaseFilePolicy, CaseType, CaseTypePolicy, Classification, ClassificationPolicy, HoldReason,
        IncompleteDescriptor, KindPolicy, PolicySettings, Quota, RecordsPolicy,
        ReportInvalidPolicy, RoleMapping, Setting, SettingValue, SignOnPolicy, SupervisionPolicy,
    },
};
use serde::{Deserialize, de::Error as _};

use crate::printable;

/// Largest policy file: 1 MiB.
pub const FILE_BYTES_MAX: u64 = 1 << 20;
/// Longest part of a parser message that the custody log records.
const MESSAGE_CHARS_MAX: usize = 200;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PolicyFile {
    incomplete_descriptor: IncompleteDescriptor,
    min_retention_days: u32,
    late_after_hours: u32,
    clock_tolerance_seconds: u32,
    archive_days: u32,
    response_days: u32,
    max_grant_days: u32,
    grace_days: u32,
    hold_review_days: u32,
    recorder_silent_days: u32,
    dual_approval_reasons: Vec<HoldReason>,
    kinds: BTreeMap<EvidenceKind, u32>,
    classifications: BTreeMap<Classification, u32>,
    case_types: BTreeMap<CaseType, CaseTypeTable>,
    case_files: CaseFilePolicy,
    supervision: SupervisionPolicy,
    backup_days: Option<u32>,
    #[serde(default)]
    quotas: QuotaTables,
    sign_on: Option<SignOnTable>,
    #[serde(default)]
    settings: BTreeMap<Setting, SettingValue>,
}

/// MiB per day, by ID.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct QuotaTables {
    stations: BTreeMap<String, u32>,
    units: BTreeMap<String, u32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SignOnTable {
    issuer: String,
    client_id: String,
    #[serde(default)]
    scopes: Vec<String>,
    name_claim: String,
    role_claim: String,
    /// By group.
    roles: BTreeMap<String, Role>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CaseTypeTable {
    #[serde(default = "all_stages")]
    stages: Vec<Stage>,
    #[serde(default)]
    audio_visual: Vec<Stage>,
    #[serde(default)]
    retention_days: u32,
}

fn quotas(table: BTreeMap<String, u32>) -> Vec<Quota> {
    table.into_iter().map(|(id, mib_per_day)| Quota { id, mib_per_day }).collect()
}

fn all_stages() -> Vec<Stage> {
    Stage::ALL.to_vec()
}

/// A policy file that cannot be parsed.
#[derive(Debug, PartialEq, thiserror::Error)]
#[error("{field} (rule {}): {source}", Self::RULE)]
pub struct PolicyFileError {
    /// Path of the key, such as `case_types.penalty.stages`; `policy` for the file as a whole.
    pub field: String,
    /// The problem, with line and column.
    pub source: Box<toml::de::Error>,
}

impl PolicyFileError {
    /// The rule that requires a valid policy.
    pub const RULE: Rule = Rule::R10;

    /// Returns the command that records in the custody log that somebody tried to set this file.
    pub fn report(&self) -> ReportInvalidPolicy {
        let error = printable::line(&format!("{}: {}", self.field, self.source.message()));
        ReportInvalidPolicy { error: error.chars().take(MESSAGE_CHARS_MAX).collect() }
    }
}

/// Returns the policy of a file, and the settings that it names. The ledger checks the values of the
/// policy when it is set.
pub fn parse(text: &str) -> Result<(RecordsPolicy, PolicySettings), PolicyFileError> {
    let whole = |source| PolicyFileError { field: "policy".to_owned(), source: Box::new(source) };
    let toml = toml::Deserializer::parse(text).map_err(whole)?;
    let file: PolicyFile = serde_path_to_error::deserialize(toml).map_err(|error| {
        PolicyFileError { field: error.path().to_string(), source: Box::new(error.into_inner()) }
    })?;
    let settings: PolicySettings = file.settings.into_iter().collect();
    settings.check().map_err(|it| PolicyFileError {
        field: it.field,
        source: Box::new(toml::de::Error::custom(it.reason)),
    })?;
    let kinds = file.kinds.into_iter();
    let classifications = file.classifications.into_iter();
    let case_types = file.case_types.into_iter();
    let policy = RecordsPolicy {
        incomplete_descriptor: file.incomplete_descriptor,
        min_retention_days: file.min_retention_days,
        kinds: kinds.map(|(kind, retention_days)| KindPolicy { kind, retention_days }).collect(),
        classifications: classifications
            .map(|(classification, retention_days)| ClassificationPolicy {
                classification,
                retention_days,
            })
            .collect(),
        case_types: case_types
            .map(|(case_type, table)| CaseTypePolicy {
                case_type,
                stages: table.stages,
                audio_visual: table.audio_visual,
                retention_days: table.retention_days,
            })
            .collect(),
        late_after_hours: file.late_after_hours,
        clock_tolerance_seconds: file.clock_tolerance_seconds,
        archive_days: file.archive_days,
        response_days: file.response_days,
        max_grant_days: file.max_grant_days,
        grace_days: file.grace_days,
        hold_review_days: file.hold_review_days,
        recorder_silent_days: file.recorder_silent_days,
        dual_approval_reasons: file.dual_approval_reasons,
        case_files: file.case_files,
        supervision: file.supervision,
        backup_days: file.backup_days.unwrap_or(RecordsPolicy::standard().backup_days),
        station_quotas: quotas(file.quotas.stations),
        unit_quotas: quotas(file.quotas.units),
        sign_on: file.sign_on.map(|it| SignOnPolicy {
            issuer: it.issuer,
            client_id: it.client_id,
            scopes: it.scopes,
            name_claim: it.name_claim,
            role_claim: it.role_claim,
            roles: it.roles.into_iter().map(|(group, role)| RoleMapping { group, role }).collect(),
        }),
    };
    Ok((policy, settings))
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: &str = include_str!("../../../docs/examples/policy.toml");

    #[test]
    fn the_documented_example_is_the_standard_policy() {
        assert_eq!(parse(EXAMPLE), Ok((RecordsPolicy::standard(), PolicySettings::default())));
    }

    #[test]
    fn the_example_names_every_setting_with_its_recommended_value() {
        let names = Setting::ALL.iter().map(|it| format!("{it} =")).chain(["[settings]".into()]);
        let text = names.fold(EXAMPLE.to_owned(), |text, it| text.replace(&format!("# {it}"), &it));
        let expected = PolicySettings::standard().changed_by(&PolicySettings::recommended());
        assert_eq!(parse(&text).expect("valid").1, expected);
    }

    #[test]
    fn an_invalid_setting_is_named_with_its_valid_values() {
        for (line, expected) in [
            ("require_signature = true", "require_signatures, "),
            ("require_signatures = 1", "is 1; must be true or false"),
            ("require_signatures = \"yes\"", "expected true, false or"),
            ("media_check_days = 0", "is 0; must be 1 to 3660"),
            ("media_check_days = true", "is true; must be 1 to 3660"),
        ] {
            let error = parse(&format!("{EXAMPLE}\n[settings]\n{line}")).expect_err(line);
            assert!(error.field.starts_with("settings"), "{error}");
            assert!(error.to_string().contains(expected), "{error}");
        }
    }

    #[test]
    fn a_case_type_has_defaults() {
        let text = format!("{EXAMPLE}\n[case_types.fee]\n");
        let (policy, _) = parse(&text).expect("valid");
        let fee = policy.case_type(CaseType::Fee).expect("in the file");
        assert_eq!(fee.stages, Stage::ALL);
        assert_eq!((fee.audio_visual.len(), fee.retention_days), (0, 0));
    }

    #[test]
    fn an_error_names_line_problem_and_valid_values() {
        for (from, to, line, problem, valid) in [
            ("grace_days =", "grase_days =", "grase_days", "`grase_days`", "`grace_days`"),
            ("grace_days = 7", "grace_days = \"7\"", "grace_days", "string", "u32"),
            ("grace_days = 7", "grace_days = -7", "grace_days", "-7", "u32"),
            ("grace_days = 7", "grace_days = x", "grace_days", "must be quoted", ""),
            ("\nvideo =", "\nfilm =", "film", "\"film\"", "video, audio"),
            (
                "[\"attack\"",
                "[\"atack\"",
                "dual_approval_reasons",
                "\"atack\"",
                "attack, mass-incident",
            ),
            ("\"accept-unassigned\"", "\"accept\"", "incomplete", "\"accept\"", "reject"),
        ] {
            assert!(EXAMPLE.contains(from), "{from}");
            let text = EXAMPLE.replace(from, to);
            let number = 1 + text.lines().position(|it| it.starts_with(line)).expect("in the file");
            let error = parse(&text).expect_err(to).to_string();
            assert!(error.contains(&format!("line {number},")), "{error}");
            assert!(error.contains(problem) && error.contains(valid), "{error}");
        }
        let error =
            parse(&EXAMPLE.replace("min_retention_days = 365", "")).expect_err("a key is missing");
        assert!(error.to_string().contains("missing field `min_retention_days`"), "{error}");
    }
}
