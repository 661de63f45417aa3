//! Reads the messages of one language.

use std::collections::{BTreeMap, BTreeSet};

use fluent_syntax::{
    ast::{Comment, Entry, Expression, InlineExpression, Pattern, PatternElement},
    parser,
};

use crate::Files;

pub(crate) type Names = BTreeSet<String>;
pub(crate) type Messages = BTreeMap<String, Message>;

#[derive(Default, Clone)]
pub(crate) struct Message {
    pub(crate) path: String,
    /// All that a call must pass.
    pub(crate) arguments: Names,
    /// The arguments that a translation must have too.
    pub(crate) shown: Names,
    /// The messages that it includes.
    pub(crate) references: Names,
}

impl Message {
    fn read(&mut self, pattern: &Pattern<&str>) {
        for element in &pattern.elements {
            match element {
                PatternElement::Placeable { expression: Expression::Inline(inline) } => {
                    match inline {
                        InlineExpression::VariableReference { id } => {
                            self.arguments.insert(id.name.to_owned());
                            self.shown.insert(id.name.to_owned());
                        }
                        InlineExpression::MessageReference { id, .. } => {
                            self.references.insert(id.name.to_owned());
                        }
                        _ => {}
                    }
                }
                PatternElement::Placeable {
                    expression: Expression::Select { selector, variants },
                } => {
                    if let InlineExpression::VariableReference { id } = selector {
                        self.arguments.insert(id.name.to_owned());
                    }
                    variants.iter().for_each(|it| self.read(&it.value));
                }
                PatternElement::TextElement { .. } => {}
            }
        }
    }
}

/// Reads a line such as `Optional: $min, $max`.
fn optional(comment: &Comment<&str>) -> Vec<String> {
    let lists = comment.content.iter().filter_map(|line| line.strip_prefix("Optional: $"));
    lists.flat_map(|list| list.split(", $")).map(str::to_owned).collect()
}

pub(crate) fn parse(files: &Files, faults: &mut Vec<String>) -> Messages {
    let mut messages = Messages::new();
    for (path, content) in files {
        let parsed = parser::parse(content.trim_start_matches('\u{feff}'));
        let mut of_group = Vec::new();
        for entry in parsed.unwrap_or_else(|(with_junk, _)| with_junk).body {
            match entry {
                Entry::Junk { content } => faults.push(format!("{path}: cannot parse {content:?}")),
                Entry::GroupComment(comment) => of_group = optional(&comment),
                Entry::Message(entry) => {
                    let id = entry.id.name;
                    let mut message = Message { path: path.clone(), ..Message::default() };
                    entry.value.iter().for_each(|it| message.read(it));
                    for name in entry.comment.iter().flat_map(optional).chain(of_group.clone()) {
                        message.shown.remove(&name);
                        message.arguments.insert(name);
                    }
                    if let Some(other) = messages.insert(id.to_owned(), message) {
                        faults.push(format!("{path}: {id} is also in {}", other.path));
                    }
                }
                _ => {}
            }
        }
    }
    let known = messages.clone();
    for message in messages.values_mut() {
        for id in &message.references {
            let Some(included) = known.get(id) else {
                faults.push(format!("{}: {id} does not exist", message.path));
                continue;
            };
            message.arguments.extend(included.arguments.clone());
            message.shown.extend(included.shown.clone());
        }
    }
    messages
}
