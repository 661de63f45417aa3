//! The texts of one language. They are parsed when the first one is needed.

use std::{collections::HashMap, fmt::Display, sync::OnceLock};

use fluent_bundle::{FluentArgs, FluentResource, concurrent::FluentBundle};
use fluent_syntax::ast::Entry;

use crate::Language;

/// The tag and the files of each language.
pub(crate) const SOURCES: &[(&str, &[&str])] = include!(concat!(env!("OUT_DIR"), "/catalogues.rs"));

pub(crate) struct Catalogue {
    bundle: FluentBundle<FluentResource>,
    /// The texts without arguments.
    plain: HashMap<String, String>,
}

impl Catalogue {
    pub(crate) fn of(language: Language) -> &'static Self {
        static ALL: [OnceLock<Catalogue>; SOURCES.len()] = [const { OnceLock::new() }; _];
        let (tag, files) = SOURCES[language.0];
        ALL[language.0].get_or_init(|| Self::parse(tag, files))
    }

    fn parse(tag: &str, files: &[&str]) -> Self {
        let mut bundle = FluentBundle::new_concurrent(Vec::from_iter(tag.parse()));
        // The invisible marks around arguments would end up in file names, mails and copied commands.
        bundle.set_use_isolating(false);
        let mut ids = Vec::new();
        for file in files {
            let file = file.trim_start_matches('\u{feff}').to_owned();
            // The tests of this crate report faults of syntax and repeated IDs.
            let resource = FluentResource::try_new(file).unwrap_or_else(|(valid, _)| valid);
            ids.extend(resource.entries().filter_map(|entry| match entry {
                Entry::Message(message) => Some(message.id.name.to_owned()),
                _ => None,
            }));
            bundle.add_resource_overriding(resource);
        }
        let plain = ids.into_iter().filter_map(|id| {
            let mut errors = Vec::new();
            let text = bundle.format_pattern(bundle.get_message(&id)?.value()?, None, &mut errors);
            errors.is_empty().then(|| (id, text.into_owned()))
        });
        Self { plain: plain.collect(), bundle }
    }

    pub(crate) fn has(&self, id: &str) -> bool {
        self.bundle.has_message(id)
    }

    pub(crate) fn plain(&self, id: &str) -> Option<&str> {
        self.plain.get(id).map(String::as_str)
    }

    pub(crate) fn format(&self, id: &str, arguments: &[(&str, &dyn Display)]) -> String {
        let mut values = FluentArgs::new();
        for (name, value) in arguments {
            let value = value.to_string();
            // A case number such as 007 stays as it was typed.
            match value.parse::<u32>() {
                Ok(number) if number.to_string() == value => values.set(*name, number),
                _ => values.set(*name, value),
            }
        }
        let mut errors = Vec::new();
        let pattern = self.bundle.get_message(id).and_then(|message| message.value());
        let text =
            pattern.map(|found| self.bundle.format_pattern(found, Some(&values), &mut errors));
        debug_assert!(text.is_some() && errors.is_empty(), "the text {id} fails: {errors:?}");
        text.map_or_else(|| id.to_owned(), Into::into)
    }
}
