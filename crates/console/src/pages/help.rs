//! The guides of `docs/`, which are part of the program. They need no session and no network.

use askama::Template;
use axum::{
    Extension,
    extract::Path,
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html::push_html};

use crate::{
    failure::Failure,
    language::Language,
    page::{Page, render},
};

macro_rules! guide {
    ($folder:literal, $name:literal) => {
        Guide {
            name: $name,
            english_folder: $folder,
            english: include_str!(concat!("../../../../docs/", $folder, "/", $name, ".md")),
            chinese: include_str!(concat!("../../../../docs/zh-CN/", $name, ".md")),
        }
    };
}

macro_rules! picture {
    ($name:literal) => {
        ($name, include_bytes!(concat!("../../../../docs/console/", $name)).as_slice())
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

/// Screens, by the first part of their paths; their guide; its English and its Chinese anchor.
const SECTIONS: &[(&[&str], &str, &str, &str)] = &[
    (&["", "tasks"], "console", "home-and-tasks", "首页与待办"),
    (&["search"], "console", "search", "检索"),
    (&["evidence", "side-by-side"], "console", "watch", "查阅"),
    (&["sign-in"], "sign-in", "signing-in", "登录与账号"),
    (&["trust"], "sign-in", "trust-the-certificate", "信任证书"),
    (&["invitation"], "sign-in", "invite-a-person", "邀请人员"),
    (&["account"], "sign-in", "passkey-or-password", "通行密钥与密码"),
    (&["upload"], "officer", "upload", "上传"),
    (&["cases", "case"], "officer", "cases", "办理案件"),
    (&["holds"], "custodian", "holds", "保全"),
    (&["grants"], "custodian", "hand-a-case-to-a-court", "向法院移交案件"),
    (&["expiring", "dispositions"], "custodian", "from-expiry-to-the-certificate", "到期与销毁"),
    (&["redactions"], "redacting", "redacting", "脱敏指南"),
    (&["approvals"], "supervision", "approvals", "其他审批"),
    (&["reviews", "samples"], "supervision", "random-checks", "随机抽查"),
    (&["review"], "supervision", "reviews", "审查录像"),
    (&["findings"], "supervision", "findings", "问题整改"),
    (&["statistics", "assessment"], "supervision", "statistics", "统计考核"),
    (&["log"], "supervision", "search-the-custody-log", "查询保管记录"),
    (&["first-steps"], "administrator", "first-steps", "初始设置"),
    (&["people", "units"], "administrator", "people-and-units", "人员与部门"),
    (&["recorders", "stations"], "administrator", "recorders-and-stations", "记录仪与采集站"),
    (&["import"], "administrator", "import-a-table", "导入表格"),
    (&["policy"], "administrator", "change-the-policy", "修改管理规则"),
    (&["cluster"], "administrator", "system-status", "系统状态"),
    (&["share"], "court", "if-you-have-received-a-link-instead", "收到链接时"),
];

impl Page {
    /// Returns the address of the section that explains this screen.
    pub(crate) fn help_url(&self) -> String {
        let screen = self.path.split('/').nth(1).unwrap_or_default();
        match SECTIONS.iter().find(|it| it.0.contains(&screen)) {
            Some(&(_, name, english, chinese)) => {
                format!("/help/{name}#{}", self.t(english, chinese))
            }
            None => "/help".to_owned(),
        }
    }
}

/// A page of the manual, in Markdown. Its headings must be plain text.
struct Guide {
    name: &'static str,
    english_folder: &'static str,
    english: &'static str,
    chinese: &'static str,
}

impl Guide {
    fn named(name: &str) -> Option<&'static Self> {
        GUIDES.iter().find(|it| it.name == name)
    }

    fn folder(&self, language: Language) -> &'static str {
        language.choose(self.english_folder, "zh-CN")
    }

    fn text(&self, language: Language) -> &'static str {
        language.choose(self.english, self.chinese)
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

    const LANGUAGES: [Language; 2] = [Language::English, Language::Chinese];

    fn exists(url: &str, language: Language) -> bool {
        if let Some(name) = url.strip_prefix("/help/pictures/") {
            return PICTURES.iter().any(|it| it.0 == name);
        }
        let (path, id) = url.split_once('#').unwrap_or((url, ""));
        let Some(guide) = path.strip_prefix("/help/").and_then(Guide::named) else { return false };
        id.is_empty() || guide.html(language).contains(&format!(" id=\"{id}\""))
    }

    #[test]
    fn the_section_of_each_screen_exists_in_both_languages() {
        for language in LANGUAGES {
            for &(_, name, english, chinese) in SECTIONS {
                let url = format!("/help/{name}#{}", language.choose(english, chinese));
                assert!(exists(&url, language), "{url}");
            }
        }
    }

    #[test]
    fn each_link_and_picture_is_served_in_both_languages() {
        for language in LANGUAGES {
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
        let english = "[a](../reference/console.md) [b](console.md#watch) [c](../proof.md)";
        let guide = Guide { name: "test", english_folder: "guides", english, chinese: "" };
        let expected = "<p>a <a href=\"/help/console#watch\">b</a> c</p>\n";
        assert_eq!(guide.html(Language::English), expected);
    }
}
