//! Makes untrusted text safe to show, on a terminal or a page.

use crate::reference::is_invisible;

/// Most characters of a value that a message repeats.
const QUOTED_CHARS_MAX: usize = 80;
const MESSAGE_LINE_BYTES_MAX: usize = 4096;

/// Escapes all control characters.
pub fn line(text: &str) -> String {
    escaped(text, is_disturbing)
}

/// Escapes control characters except line breaks and tabs.
pub fn lines(text: &str) -> String {
    escaped(text, |c| is_disturbing(c) && !matches!(c, '\n' | '\t'))
}

/// Escapes an error message, and leaves out the middle of a very long line. Parsers repeat the line
/// of a file that they reject, so this also shows the spaces that only look like valid ones.
pub fn message(text: &str) -> String {
    let shortened = |line: &str| {
        let (mut line, half) = (lines(line), MESSAGE_LINE_BYTES_MAX / 2);
        for space in ['\u{a0}', '\u{200b}', '\u{3000}', '\u{feff}'] {
            line = line.replace(space, &space.escape_default().to_string());
        }
        if line.len() <= MESSAGE_LINE_BYTES_MAX {
            return line;
        }
        let [end, start] = [half, line.len() - half].map(|at| line.floor_char_boundary(at));
        format!("{} … {}", &line[..end], &line[start..])
    };
    text.split_inclusive('\n').map(shortened).collect()
}

/// Escapes a value for a message, shortens it, and puts it in quotes. It also shows invisible characters.
pub fn quoted(text: &str) -> String {
    let shown = |text| escaped(text, |c| is_disturbing(c) || is_invisible(c));
    match text.char_indices().nth(QUOTED_CHARS_MAX) {
        Some((end, _)) => format!("\"{}…\"", shown(&text[..end])),
        None => format!("\"{}\"", shown(text)),
    }
}

/// Returns whether a character acts on the text around it.
pub fn is_disturbing(c: char) -> bool {
    // The characters with the property Bidi_Control (Unicode UAX #9).
    let changes_direction = matches!(
        c,
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
    );
    let breaks_line = matches!(c, '\u{2028}' | '\u{2029}');
    c.is_control() || changes_direction || breaks_line
}

/// Escapes those disturbing characters that JSON leaves as they are. The values stay the same.
pub fn json(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for c in json.chars() {
        match c > ' ' && is_disturbing(c) {
            true => escaped.push_str(&format!("\\u{:04x}", u32::from(c))),
            false => escaped.push(c),
        }
    }
    escaped
}

fn escaped(text: &str, is_escaped: impl Fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if is_escaped(c) {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_text_cannot_control_the_terminal() {
        assert_eq!(line("a\u{1b}[2Jb\nc"), "a\\u{1b}[2Jb\\nc");
        assert_eq!(lines("a\u{9b}b\nc"), "a\\u{9b}b\nc");
        assert_eq!(line("gpj.\u{202e}exe"), "gpj.\\u{202e}exe");
        assert_eq!(json("\"a\u{9b}\u{200f}\"\n"), "\"a\\u009b\\u200f\"\n");
        assert_eq!(message("key\u{a0}= 1"), "key\\u{a0}= 1");
        assert_eq!(quoted("7\u{ad}7\u{200b}"), "\"7\\u{ad}7\\u{200b}\"");
        assert_eq!(line("南门市场"), "南门市场");
    }
}
