//! Makes untrusted text safe to show, on a terminal or a cover sheet.

/// Escapes all control characters.
pub fn line(text: &str) -> String {
    escaped(text, |_| false)
}

/// Escapes control characters except line breaks and tabs.
pub fn lines(text: &str) -> String {
    escaped(text, |c| matches!(c, '\n' | '\t'))
}

fn escaped(text: &str, is_allowed: impl Fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        // Some format characters change the direction of the following text (Unicode UAX #9).
        let changes_direction = matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let breaks_line = matches!(c, '\u{2028}' | '\u{2029}');
        if (c.is_control() || changes_direction || breaks_line) && !is_allowed(c) {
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
        assert_eq!(line("南门市场"), "南门市场");
    }
}
