//! The guides of `docs/`, which are part of the program. They need no session and no network.

use askama::Template;
use axum::{
    Extension,
    extract::Path,
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use custos_texts::Language;
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html::push_html};

use crate::{
    failure::Failure,
    page::{Page, render},
};

macro_rules! guide {
    (@ $folder:literal, $name:literal) => {
        ($folder, include_str!(concat!("../../../../../docs/", $folder, "/", $name, ".md")))
    };
    ($folder:literal, $name:literal) => {
        Guide {
            name: $name,
            editions: &[guide!(@ $folder, $name), guide!(@ "zh-CN", $name)],
        }
    };
}

macro_rules! picture {
    ($name:literal) => {
        ($name, include_bytes!(concat!("../../../../../docs/console/", $name)).as_slice())
    };
}

/// The first one is also at `/help`.
static GUIDES: &[Guide] = &[
    guide!("guides", "console"),
    guide!("guides", "sign-in"),
    guide!("guides", "officer"),
    guide!("guides", "custodian"),
    guide!("guides", "redacting"),
    guide!("guides", "supervision"),
    guide!("guides", "administrator"),
    guide!("guides", "court"),
    guide!("reference", "rules"),
    guide!("guides", "restore-card"),
];

static PICTURES: &[(&str, &[u8])] = &[
    picture!("case-1280-light.webp"),
    picture!("evidence-1280-light.webp"),
    picture!("grants-1280-light.webp"),
    picture!("home-1280-light.webp"),
    picture!("people-1280-light.webp"),
    picture!("redaction-editor-1280-light.webp"),
    picture!("redaction-release-1280-dark.webp"),
    picture!("review-1280-light.webp"),
    picture!("search-1280-light.webp"),
    picture!("search-chinese-1280-light.webp"),
    picture!("shared-clip-1280-light.webp"),
    picture!("statistics-1280-light.webp"),
    picture!("upload-1280-light.webp"),
    picture!("zh-certificate-1280-light.webp"),
    picture!("zh-tab-cases-1280-light.webp"),
];

/// Screens, by the first part of their paths; their guide; the text that has its anchor.
const SECTIONS: &[(&[&str], &str, &str)] = &[
    (&["", "tasks"], "console", "help-anchor-home-and-tasks"),
    (&["search"], "console", "help-anchor-search"),
    (&["evidence", "side-by-side"], "console", "help-anchor-watch"),
    (&["sign-in"], "sign-in", "help-anchor-signing-in"),
    (&["trust"], "sign-in", "help-anchor-trust-certificate"),
    (&["invitation"], "sign-in", "help-anchor-invite-person"),
    (&["account"], "sign-in", "help-anchor-passkey-or-password"),
    (&["upload"], "officer", "help-anchor-upload"),
    (&["cases", "case"], "officer", "help-anchor-cases"),
    (&["holds"], "custodian", "help-anchor-holds"),
    (&["grants"], "custodian", "help-anchor-hand-case-to-court"),
    (&["expiring", "dispositions"], "custodian", "help-anchor-from-expiry-to-certificate"),
    (&["redactions"], "redacting", "help-anchor-redacting"),
    (&["approvals"], "supervision", "help-anchor-approvals"),
    (&["reviews", "samples"], "supervision", "help-anchor-random-checks"),
    (&["review"], "supervision", "help-anchor-reviews"),
    (&["findings"], "supervision", "help-anchor-findings"),
    (&["statistics", "assessment"], "supervision", "help-anchor-statistics"),
    (&["log"], "supervision", "help-anchor-search-custody-log"),
    (&["first-steps"], "administrator", "help-anchor-first-steps"),
    (&["people", "units"], "administrator", "help-anchor-people-and-units"),
    (&["recorders", "stations"], "administrator", "help-anchor-recorders-and-stations"),
    (&["import"], "administrator", "help-anchor-import-table"),
    (&["policy"], "administrator", "help-anchor-change-policy"),
    (&["cluster"], "administrator", "help-anchor-system-status"),
    (&["share"], "court", "help-anchor-if-you-have-received-link-instead"),
];

impl Page {
    /// Returns the address of the section that explains this screen.
    pub(crate) fn help_url(&self) -> String {
        let screen = self.path.split('/').nth(1).unwrap_or_default();
        match SECTIONS.iter().find(|it| it.0.contains(&screen)) {
            Some(&(_, name, id)) => section_url(name, id, self.language),
            None => "/help".to_owned(),
        }
    }
}

fn section_url(name: &str, anchor: &str, language: Language) -> String {
    let is_translated = Guide::named(name).is_some_and(|it| it.folder(language) == language.tag());
    let language = if is_translated { language } else { Language::ENGLISH };
    format!("/help/{name}#{}", language.t(anchor))
}

/// A page of the manual, in Markdown. Its headings must be plain text.
struct Guide {
    name: &'static str,
    /// Each has its folder in `docs/` and its text. The first is English, and the folder of any
    /// other is the tag of its language.
    editions: &'static [(&'static str, &'static str)],
}

impl Guide {
    fn named(name: &str) -> Option<&'static Self> {
        GUIDES.iter().find(|it| it.name == name)
    }

    /// A language without guides gets the English ones.
    fn edition(&self, language: Language) -> (&'static str, &'static str) {
        *self.editions.iter().find(|it| it.0 == language.tag()).unwrap_or(&self.editions[0])
    }

    fn folder(&self, language: Language) -> &'static str {
        self.edition(language).0
    }

    fn text(&self, language: Language) -> &'static str {
        self.edition(language).1
    }

    fn title(&self, language: Language) -> &'static str {
        self.text(language).lines().next().unwrap_or_default().trim_start_matches("# ")
    }

    /// Returns where the console serves the target of a link in this guide, if it does.
    fn url_of(&self, link: &str, language: Language) -> Option<String> {
        if link.starts_with('#') {
            return Some(link.to_owned());
        }
        let (path, fragment) = link.split_once(".md")?;
        let (folder, name) = match path.strip_prefix("../") {
            Some(rest) => rest.split_once('/')?,
            None => (self.folder(language), path),
        };
        (Self::named(name)?.folder(language) == folder).then(|| format!("/help/{name}{fragment}"))
    }

    /// Parses the guide for the console. Of a link to the rest of the manual, only the text stays.
    fn events(&self, language: Language) -> Vec<Event<'static>> {
        let mut events: Vec<Event<'static>> = Vec::new();
        let mut is_served = true;
        for mut event in Parser::new_ext(self.text(language), Options::ENABLE_TABLES) {
            match &mut event {
                Event::Start(Tag::Link { dest_url, .. }) => {
                    let url = self.url_of(dest_url, language);
                    is_served = url.is_some();
                    let Some(url) = url else { continue };
                    *dest_url = CowStr::from(url);
                }
                Event::End(TagEnd::Link) if !is_served => continue,
                Event::Start(Tag::Image { dest_url, .. }) => {
                    let url = dest_url.replace("../console/", "/help/pictures/");
                    *dest_url = CowStr::from(url);
                }
                Event::Text(text) => {
                    if let Some(Event::Start(Tag::Heading { id, .. })) = events.last_mut() {
                        *id = Some(CowStr::from(anchor(text)));
                    }
                }
                _ => {}
            }
            events.push(event);
        }
        events
    }

    fn html(&self, language: Language) -> String {
        let mut html = String::new();
        push_html(&mut html, self.events(language).into_iter());
        html
    }
}

/// Names a heading as GitHub does, so that the same links work in the repository.
fn anchor(heading: &str) -> String {
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|it| it.is_alphanumeric() || "-_".contains(it));
    anchor
}

#[derive(Template)]
#[template(path = "start/help.html")]
struct HelpScreen {
    page: Page,
    heading: &'static str,
    entries: Vec<MenuEntry>,
    article: String,
}

struct MenuEntry {
    name: &'static str,
    label: &'static str,
    is_current: bool,
}

fn render_guide(page: Page, guide: &Guide) -> Response {
    let language = page.language;
    let entries = Vec::from_iter(GUIDES.iter().map(|it| MenuEntry {
        name: it.name,
        label: it.title(language),
        is_current: it.name == guide.name,
    }));
    let (heading, article) = (guide.title(language), guide.html(language));
    render(&HelpScreen { page, heading, entries, article })
}

pub(crate) async fn start(Extension(page): Extension<Page>) -> Response {
    render_guide(page, &GUIDES[0])
}

pub(crate) async fn show(
    Extension(page): Extension<Page>,
    Path(name): Path<String>,
) -> Result<Response, Failure> {
    let guide = Guide::named(&name).ok_or_else(Failure::not_found)?;
    Ok(render_guide(page, guide))
}

pub(crate) async fn serve_picture(Path(name): Path<String>) -> Result<Response, Failure> {
    let (_, bytes) = PICTURES.iter().find(|it| it.0 == name).ok_or_else(Failure::not_found)?;
    Ok(([(CONTENT_TYPE, "image/webp")], *bytes).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exists(url: &str, language: Language) -> bool {
        if let Some(name) = url.strip_prefix("/help/pictures/") {
            return PICTURES.iter().any(|it| it.0 == name);
        }
        let (path, id) = url.split_once('#').unwrap_or((url, ""));
        let Some(guide) = path.strip_prefix("/help/").and_then(Guide::named) else { return false };
        id.is_empty() || guide.html(language).contains(&format!(" id=\"{id}\""))
    }

    #[test]
    fn the_section_of_each_screen_exists_in_all_languages() {
        for language in Language::all() {
            for &(_, name, anchor) in SECTIONS {
                let url = section_url(name, anchor, language);
                assert!(exists(&url, language), "{url}");
            }
        }
    }

    #[test]
    fn each_link_and_picture_is_served_in_all_languages() {
        for language in Language::all() {
            for guide in GUIDES {
                for event in guide.events(language) {
                    let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) =
                        event
                    else {
                        continue;
                    };
                    let url = match dest_url.strip_prefix('#') {
                        Some(id) => format!("/help/{}#{id}", guide.name),
                        None => dest_url.to_string(),
                    };
                    assert!(exists(&url, language), "{url} in {}", guide.name);
                }
            }
        }
    }

    #[test]
    fn a_link_to_the_rest_of_the_manual_becomes_text() {
        const ENGLISH: &str = "[a](../reference/console.md) [b](console.md#watch) [c](../proof.md)";
        let guide = Guide { name: "test", editions: &[("guides", ENGLISH)] };
        let expected = "<p>a <a href=\"/help/console#watch\">b</a> c</p>\n";
        assert_eq!(guide.html(Language::ENGLISH), expected);
        // Without a translation it stays English, and the Chinese guide lacks the English anchor.
        assert_eq!(guide.html(Language::first_of("zh")), "<p>a b c</p>\n");
    }
}
