//! Splits Rust, and the code in templates, into nested tokens.

#[derive(PartialEq)]
pub(crate) enum Token<'a> {
    /// A name, a number or a punctuation mark.
    Word(&'a str),
    /// A string, without its quotation marks.
    Literal(&'a str),
    /// What a pair of brackets encloses.
    Group(Vec<Token<'a>>),
}

pub(crate) fn of_rust(mut source: &str) -> Vec<Token<'_>> {
    group(&mut source)
}

pub(crate) fn of_template(mut rest: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    while !rest.is_empty() {
        take_until(&mut rest, "{");
        if rest.starts_with('#') {
            take_until(&mut rest, "#}");
        } else if let Some(code) = rest.strip_prefix(['{', '%']) {
            rest = code;
            tokens.push(Token::Group(group(&mut rest)));
        }
    }
    tokens
}

/// Reads up to the bracket that closes the current group.
fn group<'a>(rest: &mut &'a str) -> Vec<Token<'a>> {
    let mut tokens = Vec::new();
    loop {
        match word(rest) {
            "" | ")" | "]" | "}" => return tokens,
            "(" | "[" | "{" => tokens.push(Token::Group(group(rest))),
            "//" => _ = take_until(rest, "\n"),
            "/*" => _ = take_until(rest, "*/"),
            "\"" => tokens.push(Token::Literal(quoted(rest, '"'))),
            "'" if rest.starts_with('\\') || rest.chars().nth(1) == Some('\'') => {
                quoted(rest, '\'');
            }
            "r" | "br" if rest.trim_start_matches('#').starts_with('"') => {
                let end = format!("\"{}", take_until(rest, "\""));
                tokens.push(Token::Literal(take_until(rest, &end)));
            }
            other => tokens.push(Token::Word(other)),
        }
    }
}

fn word<'a>(rest: &mut &'a str) -> &'a str {
    let text = rest.trim_start();
    let length = match text.find(|it: char| it.is_ascii() && !it.is_alphanumeric() && it != '_') {
        Some(0) if ["//", "/*", "::", "=>", "==", "!="].iter().any(|it| text.starts_with(it)) => 2,
        Some(length) => length.max(1),
        None => text.len(),
    };
    *rest = &text[length..];
    &text[..length]
}

fn take_until<'a>(rest: &mut &'a str, end: &str) -> &'a str {
    let taken;
    (taken, *rest) = rest.split_once(end).unwrap_or((rest, ""));
    taken
}

fn quoted<'a>(rest: &mut &'a str, mark: char) -> &'a str {
    let mut is_escaped = false;
    let ends = |it| {
        let ends = it == mark && !is_escaped;
        is_escaped = it == '\\' && !is_escaped;
        ends
    };
    let taken;
    (taken, *rest) = rest.split_once(ends).expect("a literal ends");
    taken
}
