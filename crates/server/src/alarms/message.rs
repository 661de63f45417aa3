//! The words of a message, and its JSON form.

use std::collections::BTreeMap;

use custos_core::{Timestamp, health::Alarm, text::size};
use custos_texts::{Language, text};
use serde::Serialize;
use serde_json::{Value, json};

/// Of one problem in a shortened message.
const ENTRY_BYTES_MAX: usize = 300;

/// Why a message is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Event {
    Alarm,
    Resolved,
    Reminder,
    /// Nothing is wrong. A server that is down can send nothing, so people notice that this is missing.
    Report,
    Test,
}

pub(super) struct Message<'a> {
    pub(super) event: Event,
    pub(super) server: &'a str,
    pub(super) time: Timestamp,
    pub(super) alarms: Vec<Alarm>,
    pub(super) resolved: Vec<Alarm>,
    pub(super) language: Language,
}

/// Says what is affected, with the figures that the alarm has.
fn affected(alarm: &Alarm, language: Language) -> String {
    let known = &alarm.parameters;
    let name = known.recipient.as_deref().unwrap_or(alarm.subject_name());
    match (known.free_bytes.map(size), known.days_left, known.used_percent) {
        (Some(free), Some(days), _) => text!(language, "alarm-days-left", name, free, days),
        (Some(free), _, Some(percent)) => text!(language, "alarm-volume-used", name, free, percent),
        _ => name.to_owned(),
    }
}

/// Makes the message of an alarm from its parameters.
pub(super) fn worded(alarm: Alarm) -> Alarm {
    Alarm { message: affected(&alarm, Language::ENGLISH), ..alarm }
}

fn object(alarm: &Alarm) -> Value {
    json!({
        "kind": alarm.kind,
        "subject": alarm.subject,
        "is_error": bool::from(alarm.severity),
        "message": alarm.message,
        "message_zh": affected(alarm, Language::first_of("zh")),
    })
}

impl Message<'_> {
    /// Returns the headline and the advice.
    fn meaning(&self, alarm: &Alarm) -> [&'static str; 2] {
        alarm.kind.text_ids().map(|id| self.language.t(&id))
    }

    /// Technical causes exist only in English.
    fn has_causes(&self) -> bool {
        self.language == Language::ENGLISH
    }

    /// Returns a line that says what is affected, if there is one.
    fn detail(&self, alarm: &Alarm, id: &str) -> String {
        let detail =
            if self.has_causes() { alarm.message.clone() } else { affected(alarm, self.language) };
        if detail.is_empty() { detail } else { format!("\n  {}", text!(self.language, id, detail)) }
    }

    pub(super) fn subject(&self) -> String {
        let about = if self.event == Event::Resolved { &self.resolved } else { &self.alarms };
        let first = about.first().map_or("", |it| self.meaning(it)[0]);
        let more = if about.len() > 1 { format!(" (+{})", about.len() - 1) } else { String::new() };
        let id = match self.event {
            Event::Alarm => "alarm-subject-new",
            Event::Resolved => "alarm-subject-resolved",
            Event::Reminder => "alarm-subject-reminder",
            Event::Report => "alarm-subject-report",
            Event::Test => "alarm-subject-test",
        };
        text!(self.language, id, headline = format!("{first}{more}"))
    }

    pub(super) fn text(&self) -> String {
        let mut parts = vec![self.subject()];
        for alarm in &self.alarms {
            let [headline, advice] = self.meaning(alarm);
            let detail = self.detail(alarm, "alarm-open-detail");
            parts.push(text!(self.language, "alarm-open", headline, advice) + &detail);
        }
        if !self.has_causes() && !self.alarms.is_empty() {
            parts.push(self.language.t("alarm-see-cause").to_owned());
        }
        parts.extend(self.resolved.iter().map(|it| self.resolution(it)));
        parts.push(self.footer());
        parts.join("\n\n")
    }

    fn resolution(&self, alarm: &Alarm) -> String {
        let line = text!(self.language, "alarm-resolved", headline = self.meaning(alarm)[0]);
        line + &self.detail(alarm, "alarm-resolved-detail")
    }

    fn footer(&self) -> String {
        let lines = text!(self.language, "alarm-footer", server = self.server, time = self.time);
        lines + "\n"
    }

    /// Returns the whole text if it `fits`, and otherwise as many short entries as do.
    pub(super) fn text_within(&self, fits: impl Fn(&str) -> bool) -> String {
        let whole = self.text();
        if fits(&whole) {
            return whole;
        }
        let entries = self.short_entries();
        let with = |count: usize| {
            let rest = entries.len() - count;
            let mut parts = vec![self.subject()];
            parts.extend_from_slice(&entries[..count]);
            if rest > 0 {
                parts.push(text!(self.language, "alarm-omitted", count = rest));
            }
            parts.push(self.language.t("alarm-see-status").to_owned());
            parts.push(self.footer());
            parts.join("\n\n")
        };
        with((1..=entries.len()).take_while(|count| fits(&with(*count))).count())
    }

    /// Leaves out the advice. The kinds take turns, so that many silent stations hide no failed disk.
    fn short_entries(&self) -> Vec<String> {
        let open = self.alarms.iter().map(|it| {
            let detail = self.detail(it, "alarm-open-detail");
            ((Event::Alarm, &it.kind), self.meaning(it)[0].to_owned() + &detail)
        });
        let resolved =
            self.resolved.iter().map(|it| ((Event::Resolved, &it.kind), self.resolution(it)));
        let (mut turns, mut entries) = (BTreeMap::new(), Vec::new());
        for ((event, kind), mut text) in open.chain(resolved) {
            if text.len() > ENTRY_BYTES_MAX {
                text.replace_range(text.floor_char_boundary(ENTRY_BYTES_MAX).., "…");
            }
            let is_aside = event != self.event;
            let turn = turns.entry((is_aside, kind)).or_insert(0_usize);
            *turn += 1;
            entries.push(((*turn, is_aside), text));
        }
        entries.sort_by_key(|it| it.0);
        entries.into_iter().map(|it| it.1).collect()
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "event": self.event,
            "server": self.server,
            "time": self.time.to_string(),
            "text": self.text(),
            "alarms": Vec::from_iter(self.alarms.iter().map(object)),
            "resolved": Vec::from_iter(self.resolved.iter().map(object)),
        })
    }
}

#[cfg(test)]
mod tests {
    use custos_core::health::AlarmKind;

    use super::*;

    fn message(alarm: &Alarm, language: Language) -> Message<'static> {
        let (time, alarms) = (Timestamp::from_millis(0), vec![alarm.clone()]);
        Message {
            event: Event::Alarm,
            server: "",
            time,
            resolved: alarms.clone(),
            alarms,
            language,
        }
    }

    #[test]
    fn a_message_has_the_headline_in_its_language() {
        for (tag, headline) in [("en", "Disk space"), ("zh", "磁盘空间")] {
            let message = message(&Alarm::new(AlarmKind::DiskFull, ""), Language::first_of(tag));
            assert!(message.subject().contains(headline));
            assert_eq!(message.text().is_ascii(), tag == "en");
        }
    }

    #[test]
    fn each_kind_and_event_has_its_texts_in_each_language() {
        for language in Language::all() {
            for kind in AlarmKind::ALL.iter().cloned().chain([AlarmKind::from_name("later")]) {
                assert!(kind.text_ids().iter().all(|id| language.has(id)), "{kind}");
                let is_named = language.has(&format!("name-{kind}"));
                assert!(is_named || !AlarmKind::REPORTED.contains(&kind), "{kind}");
                let alarm = Alarm::new(kind, "dock-7 fails").of("dock-7");
                for event in
                    [Event::Alarm, Event::Resolved, Event::Reminder, Event::Report, Event::Test]
                {
                    let text = Message { event, ..message(&alarm, language) }.text();
                    assert_eq!(text.matches("dock-7").count(), 2, "{text}");
                }
            }
        }
    }

    #[test]
    fn a_webhook_gets_the_released_fields() {
        let mut alarm = Alarm::new(AlarmKind::DiskFilling, "").of("a");
        (alarm.parameters.free_bytes, alarm.parameters.days_left) = (Some(3 << 30), Some(1));
        let released = json!({
            "kind": "disk-filling", "subject": "a", "is_error": false,
            "message": "disk a will be full in about 1 day at the recent rate: 3.0 GiB are free",
            "message_zh": "a 剩余 3.0 GiB，按近期速度约 1 天后写满",
        });
        assert_eq!(object(&worded(alarm)), released);
    }
}
