//! Walks through the elements of an XML document. It knows only the predefined entities.

use std::error::Error;

use quick_xml::{
    Reader, XmlVersion,
    escape::unescape,
    events::{BytesStart, Event},
};

const DEPTH_MAX: usize = 64;

pub(super) type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Names are without their prefix.
pub(super) enum Tag<'a> {
    Start(&'a [u8], Attributes<'a>),
    /// With the text since the previous tag.
    End(&'a [u8], &'a str),
}

pub(super) struct Attributes<'a>(&'a BytesStart<'a>);

impl Attributes<'_> {
    /// Returns an empty text for a missing attribute.
    pub(super) fn text(&self, name: &str) -> String {
        let mut all = self.0.attributes();
        let mut valid = all.with_checks(false).map_while(|it| it.ok());
        let found = valid.find(|it| it.key.local_name().as_ref() == name.as_bytes());
        let value = found.and_then(|it| it.normalized_value(XmlVersion::Implicit1_0).ok());
        value.unwrap_or_default().into_owned()
    }

    pub(super) fn number(&self, name: &str) -> Option<usize> {
        self.text(name).parse::<u32>().ok().map(|it| it as usize)
    }
}

pub(super) fn walk(xml: &str, mut visit: impl FnMut(Tag<'_>) -> Result<()>) -> Result<()> {
    let mut reader = Reader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    let (mut text, mut depth) = (String::new(), 0_usize);
    loop {
        match reader.read_event()? {
            Event::Start(_) if depth == DEPTH_MAX => {
                return Err("its XML is nested too deeply".into());
            }
            Event::Start(tag) => {
                depth += 1;
                visit(Tag::Start(tag.local_name().as_ref(), Attributes(&tag)))?;
                text.clear();
            }
            Event::End(tag) => {
                depth = depth.saturating_sub(1);
                visit(Tag::End(tag.local_name().as_ref(), &text))?;
                text.clear();
            }
            Event::Text(part) => text.push_str(&part.decode()?),
            Event::CData(part) => text.push_str(&part.decode()?),
            Event::GeneralRef(name) => text.push_str(&unescape(&format!("&{};", name.decode()?))?),
            Event::Eof if depth == 0 => return Ok(()),
            Event::Eof => return Err("its XML is cut off".into()),
            _ => {}
        }
    }
}
