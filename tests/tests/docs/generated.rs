//! What the generated pages share.

use std::{env, fs, process::Command};

const REGENERATE: &str = "CUSTOS_BLESS=1 cargo xtask test reference_page";

/// Returns what a program prints. It gets no environment, because help shows values from there.
pub(crate) fn output(words: &[&str]) -> String {
    let mut command = Command::new(custos_tests::program(words[0]));
    let output = command.args(&words[1..]).env_clear().output().expect("the program starts");
    assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("the output is text")
}

/// Compares a page of `docs/reference/` with `text`. With `CUSTOS_BLESS`, writes it first.
pub(crate) fn check_page(name: &str, text: &str) {
    let path = crate::root().join("docs/reference").join(name);
    let expected = format!("<!-- Generated from the code by `{REGENERATE}`. -->\n\n{text}");
    if env::var_os("CUSTOS_BLESS").is_some() {
        fs::write(&path, &expected).expect("the page is writable");
    }
    let page = fs::read_to_string(&path).expect("the page exists");
    let same = page.lines().zip(expected.lines()).take_while(|(a, b)| a == b).count();
    assert!(
        page == expected,
        "docs/reference/{name}:{} is outdated; run `{REGENERATE}`\npage: {}\ncode: {}",
        same + 1,
        page.lines().nth(same).unwrap_or_default(),
        expected.lines().nth(same).unwrap_or_default(),
    );
}
