//! Named settings of the policy. A [`RecordsPolicy`](super::RecordsPolicy) is replaced as a whole,
//! but a setting changes only when a request names it. So a client that does not know a setting
//! cannot turn it off (ADR 48).

use std::{collections::BTreeMap, fmt, ops::RangeInclusive};

use serde::{Deserialize, Serialize};

use super::Classification;
use crate::{Rejection, RejectionCode, RejectionDetail, Rule, named::named_enum};

macro_rules! settings {
    ($($name:ident = $text:literal, $rule:ident, $values:expr, $summary:literal;)+) => {
        named_enum!(
            /// A setting of the policy.
            #[non_exhaustive]
            Setting { $(#[doc = $summary] $name = $text),+ }
        );

        impl Setting {
            /// Says in one sentence what it does.
            #[must_use]
            pub fn summary(self) -> &'static str {
                match self { $(Self::$name => $summary),+ }
            }

            fn rule(self) -> Rule {
                match self { $(Self::$name => Rule::$rule),+ }
            }

            fn values(self) -> Values {
                match self { $(Self::$name => $values),+ }
            }
        }
    };
}

settings! {
    RequireCompleteCaseFiles = "require_complete_case_files", R9, Values::Safeguard,
        "Archiving needs real recordings without open gaps, and a new decision needs a new legal review.";
    RequireSignatures = "require_signatures", I8, Values::Safeguard,
        "Lowering a classification, and other commands that weaken protection, must be signed.";
    RequireVerifiedPackage = "require_verified_package", R20, Values::Safeguard,
        "An original leaves only if it is in a verified package on a medium that has not failed.";
    MediaCheckDays = "media_check_days", R12, Values::Number { default: 365, range: 1..=3660 },
        "A medium with copies is due for its next check after this many days.";
    ConsoleApprovals = "console_approvals", I8, Values::Switch,
        "On a single server, people sign all approvals in the console. A second server turns it off.";
    MediaReadsOrdinary = "media_reads_ordinary", R19, Values::Switch,
        "Media workers may read ordinary evidence, to make viewing copies, pictures and transcripts.";
    MediaReadsPrivacy = "media_reads_privacy", R19, Values::Switch,
        "Media workers may read evidence that is classified for privacy.";
    MediaReadsTradeSecret = "media_reads_trade_secret", R19, Values::Switch,
        "Media workers may read evidence that is classified as a trade secret.";
    MediaReadsStateSecret = "media_reads_state_secret", R19, Values::Switch,
        "Media workers may read evidence that is classified as a state secret.";
    Transcribe = "transcribe", R19, Values::SwitchedOn,
        "Media workers make transcripts of the recordings that they may read.";
    ViewCopiesOnly = "view_copies_only", R18, Values::Switch,
        "A view of a recording delivers only its viewing copy, and the original needs a grant for a copy.";
    ShowPosters = "show_posters", R19, Values::SwitchedOn,
        "Lists show the poster of an item to those who may watch it.";
    ShowClassifiedPosters = "show_classified_posters", R19, Values::Switch,
        "Lists also show the posters of classified evidence.";
    PostersOnlyOwn = "posters_only_own", R19, Values::Switch,
        "Only the officers of an item or of its case see its poster.";
    RedactForPrivacy = "redact_for_privacy", R19, Values::SwitchedOn,
        "A redaction may withhold something for the privacy of another person.";
    RedactForMinor = "redact_for_minor", R19, Values::SwitchedOn,
        "A redaction may withhold something to protect a minor.";
    RedactForWitness = "redact_for_witness", R19, Values::SwitchedOn,
        "A redaction may withhold something to protect a witness or informant.";
    RedactForTradeSecret = "redact_for_trade_secret", R19, Values::SwitchedOn,
        "A redaction may withhold something as a trade secret.";
    RedactForStateSecret = "redact_for_state_secret", R19, Values::SwitchedOn,
        "A redaction may withhold something as a state secret.";
    RedactForEnforcement = "redact_for_enforcement", R19, Values::SwitchedOn,
        "A redaction may withhold something as confidential enforcement work.";
    PlayerLinks = "player_links", R18, Values::SwitchedOn,
        "People may make links without a code for other programs.";
    RestrictPlayerLinks = "restrict_player_links", R19, Values::Safeguard,
        "Classified evidence and view grants get no such links.";
}

enum Values {
    /// A switch that rejects requests which an earlier release accepts. It is off by default, and
    /// the status recommends it.
    Safeguard,
    /// Another switch that is off by default.
    Switch,
    /// A switch that is on by default.
    SwitchedOn,
    Number {
        default: u32,
        range: RangeInclusive<u32>,
    },
}

impl Setting {
    /// Returns the switch that lets media workers read evidence of a classification.
    #[must_use]
    pub fn media_reads(classification: Classification) -> Self {
        match classification {
            Classification::Ordinary => Self::MediaReadsOrdinary,
            Classification::Privacy => Self::MediaReadsPrivacy,
            Classification::TradeSecret => Self::MediaReadsTradeSecret,
            Classification::StateSecret => Self::MediaReadsStateSecret,
        }
    }

    /// Returns whether it is turned on or off, and has no number.
    #[must_use]
    pub fn is_switch(self) -> bool {
        matches!(self.default_value(), SettingValue::Switch(_))
    }

    fn default_value(self) -> SettingValue {
        match self.values() {
            Values::Safeguard | Values::Switch => SettingValue::Switch(false),
            Values::SwitchedOn => SettingValue::Switch(true),
            Values::Number { default, .. } => SettingValue::Number(default),
        }
    }

    fn check(self, value: SettingValue) -> Result<(), Rejection> {
        let (rule, field) = (self.rule(), format!("settings.{self}"));
        match (self.values(), value) {
            (Values::Number { range, .. }, SettingValue::Number(it)) if range.contains(&it) => {
                Ok(())
            }
            (Values::Number { range, .. }, _) => {
                let (min, max) = (i64::from(*range.start()), *range.end());
                let reason = format!("is {value}; must be {min} to {max}");
                Err(Rejection::detailed(
                    RejectionDetail::PolicyRange { min, max },
                    rule,
                    &field,
                    reason,
                ))
            }
            (_, SettingValue::Switch(_)) => Ok(()),
            _ => {
                let reason = format!("is {value}; must be true or false");
                Err(Rejection::new(RejectionCode::PolicyNotAllowed, rule, field, reason))
            }
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected true, false or a whole number from 0")]
pub enum SettingValue {
    Switch(bool),
    Number(u32),
}

impl From<bool> for SettingValue {
    fn from(is_on: bool) -> Self {
        Self::Switch(is_on)
    }
}

impl From<u32> for SettingValue {
    fn from(number: u32) -> Self {
        Self::Number(number)
    }
}

impl fmt::Display for SettingValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Switch(it) => it.fmt(f),
            Self::Number(it) => it.fmt(f),
        }
    }
}

/// The values of some settings, by name. A newer server can have names that [`Setting`] lacks.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct PolicySettings(BTreeMap<String, SettingValue>);

impl PolicySettings {
    /// Returns the default of every setting.
    #[must_use]
    pub fn standard() -> Self {
        Setting::ALL.iter().map(|it| (it, it.default_value())).collect()
    }

    /// Returns the values that turn on all safeguards.
    #[must_use]
    pub fn recommended() -> Self {
        Self::default().missing_safeguards().into_iter().map(|it| (it, true.into())).collect()
    }

    /// Returns the recommended switches that are off.
    #[must_use]
    pub fn missing_safeguards(&self) -> Vec<Setting> {
        let all = Setting::ALL.iter().copied();
        all.filter(|it| matches!(it.values(), Values::Safeguard) && !self.is_on(*it)).collect()
    }

    #[must_use]
    pub fn with(mut self, setting: Setting, value: impl Into<SettingValue>) -> Self {
        self.0.insert(setting.to_string(), value.into());
        self
    }

    /// Replaces the values that `changes` names.
    #[must_use]
    pub fn changed_by(&self, changes: &Self) -> Self {
        self.iter().chain(changes.iter()).collect()
    }

    #[must_use]
    pub fn is_on(&self, setting: Setting) -> bool {
        self.number(setting) > 0
    }

    /// Returns the value or the default. A switch is 0 or 1.
    #[must_use]
    pub fn number(&self, setting: Setting) -> u32 {
        match self.0.get(setting.name()).copied().unwrap_or(setting.default_value()) {
            SettingValue::Switch(it) => it.into(),
            SettingValue::Number(it) => it,
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the values in order of their names.
    pub fn iter(&self) -> impl Iterator<Item = (&str, SettingValue)> {
        self.0.iter().map(|(name, value)| (name.as_str(), *value))
    }

    /// # Errors
    /// The first unknown name or invalid value.
    pub fn check(&self) -> Result<(), Rejection> {
        self.iter().try_for_each(|(name, value)| match name.parse::<Setting>() {
            Ok(setting) => setting.check(value),
            Err(unknown) => {
                let reason = format!("has the unknown name {:?}", unknown.given);
                Err(Rejection::new(RejectionCode::PolicyNotAllowed, Rule::R10, "settings", reason))
            }
        })
    }
}

impl<N: ToString> FromIterator<(N, SettingValue)> for PolicySettings {
    /// The last value of a name counts.
    fn from_iter<I: IntoIterator<Item = (N, SettingValue)>>(values: I) -> Self {
        let mut all = BTreeMap::new();
        all.extend(values.into_iter().map(|(name, value)| (name.to_string(), value)));
        Self(all)
    }
}
