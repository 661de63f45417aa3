//! Finds the texts that a source file asks for.

use crate::{
    messages::Names,
    tokens::{
        self,
        Token::{self, Group, Literal, Word},
    },
};

/// Functions besides `t` whose last argument is the ID of a text without arguments.
const WRAPPERS: &[&str] = &["said"];

/// The uses in one function, constant or template.
#[derive(Default)]
pub(crate) struct Uses<'a> {
    /// The ID and the arguments of each call with a literal ID.
    pub(crate) calls: Vec<(&'a str, Names)>,
    /// The arguments of each call whose ID is chosen at run time.
    pub(crate) open_calls: Vec<Names>,
    /// All other strings, except those that are compared. The IDs in tables are among them.
    pub(crate) literals: Vec<&'a str>,
    /// What precedes the first value in each `format!("topic-{value}")`.
    pub(crate) families: Vec<&'a str>,
}

/// Leaves out tests, which must not keep a text alive.
pub(crate) fn of<'a>(path: &str, source: &'a str) -> Vec<Uses<'a>> {
    let mut all = vec![Uses::default()];
    if path.ends_with(".html") {
        walk(&tokens::of_template(source), &mut all);
    } else if !path.ends_with("tests.rs") {
        walk(&tokens::of_rust(source), &mut all);
    }
    all
}

fn walk<'a>(mut tokens: &[Token<'a>], all: &mut Vec<Uses<'a>>) {
    while !tokens.is_empty() {
        let uses = all.last_mut().expect("starts with one");
        match call(tokens) {
            Some(([Literal(id)], arguments)) => uses.calls.push((id, arguments)),
            Some((_, arguments)) => uses.open_calls.push(arguments),
            None => {}
        }
        match tokens {
            [Word("mod"), Word("tests"), ..] => tokens = &tokens[2..],
            [Word("==" | "!="), Literal(_), ..] | [Literal(_), Word("=>" | "|"), ..] => {
                tokens = &tokens[1..]
            }
            [Word("fn" | "const"), Word(_), ..] => all.push(Uses::default()),
            [Word("source"), Word("="), Literal(template), ..] => {
                walk(&tokens::of_template(template), all)
            }
            [Word("format"), Word("!"), Group(inner), ..] => {
                if let [Literal(pattern), ..] = inner[..] {
                    let prefix = pattern.split_once('{').map(|it| it.0);
                    uses.families.extend(prefix.filter(|it| it.ends_with('-')));
                }
            }
            // The same place in the source, and not only the same text.
            [Literal(text), ..] if !uses.calls.iter().any(|it| std::ptr::eq(it.0, *text)) => {
                uses.literals.push(text);
            }
            [Group(inner), ..] => walk(inner, all),
            _ => {}
        }
        tokens = &tokens[1..];
    }
}

/// Returns the expression of the ID and the names of the arguments, if a call starts here.
fn call<'t, 'a>(tokens: &'t [Token<'a>]) -> Option<(&'t [Token<'a>], Names)> {
    let parts =
        |inner: &'t [Token<'a>]| inner.split(|it| *it == Word(",")).filter(|it| !it.is_empty());
    match tokens {
        [Word("text"), Word("!"), Group(inner), ..] => {
            let names = parts(inner).skip(2).filter_map(|part| match part {
                [Word(name)] | [Word(name), Word("="), ..] => Some((*name).to_owned()),
                _ => None,
            });
            Some((parts(inner).nth(1)?, names.collect()))
        }
        [Word(owner), Word("." | "::"), Word("text"), Group(inner), rest @ ..] => {
            let names = Names::from_iter(rest.chunks(3).map_while(|link| match link {
                [Word("."), Word("with"), Group(inner)] => match inner.first()? {
                    Literal(name) => Some((*name).to_owned()),
                    _ => None,
                },
                _ => None,
            }));
            // Forms and tables also have a method `text`.
            let is_text = matches!(*owner, "page" | "Bilingual") || !names.is_empty();
            is_text.then_some((parts(inner).next()?, names))
        }
        [Word("." | "::"), Word(name), Group(inner), ..]
            if *name == "t" || WRAPPERS.contains(name) =>
        {
            Some((parts(inner).next_back()?, Names::new()))
        }
        _ => None,
    }
}
