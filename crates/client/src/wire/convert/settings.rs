//! The settings of the policy. They are a sorted list, because a map has no fixed encoding.

use std::collections::BTreeMap;

use crate::{
    core::records::{PolicySettings, SettingValue},
    wire::{
        FieldError, ProtoField,
        v1::{PolicySetting, policy_setting::Value},
    },
};

impl ProtoField<Vec<PolicySetting>> for PolicySettings {
    fn to_proto(&self) -> Vec<PolicySetting> {
        let setting = |(name, value): (&str, _)| PolicySetting {
            name: name.to_owned(),
            value: Some(match value {
                SettingValue::Switch(it) => Value::Enabled(it),
                SettingValue::Number(it) => Value::Number(it),
            }),
        };
        self.iter().map(setting).collect()
    }

    fn from_proto(sent: Vec<PolicySetting>) -> Result<Self, FieldError> {
        let mut values = BTreeMap::new();
        for PolicySetting { name, value } in sent {
            let value = match value.ok_or_else(|| FieldError::required().in_field("value"))? {
                Value::Enabled(it) => SettingValue::Switch(it),
                Value::Number(it) => SettingValue::Number(it),
            };
            if values.insert(name.clone(), value).is_some() {
                return Err(FieldError::new(format_args!("names {name:.80} twice")));
            }
        }
        Ok(values.into_iter().collect())
    }
}
