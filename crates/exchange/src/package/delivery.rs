//! A package as a court receives it: one ZIP file that also has the verifiers and their instructions.

use std::{io, sync::Arc};

use askama::Template;
use bytes::Bytes;
use custos_core::{Timestamp, text};
use custos_texts::Language;
use custos_verify::report::{Item, Verified};
use tokio::sync::mpsc;
use zip::DateTime;

use super::{
    PackageError, Request, Source, file_types, write,
    zip_sink::{Zip, ZipSink},
};
use crate::printable;

/// They lie beside the folder of the package, in which a verifier accepts no other files.
const VERIFIERS: [(&str, &str); 2] = [
    ("verify.html", include_str!("../../../../docs/verifiers/verify.html")),
    ("verify.py", include_str!("../../../../docs/verifiers/verify.py")),
];

/// How a ZIP file presents its package.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// The name of the folder of the package. It must need no escaping in a URL.
    pub folder: String,
    /// The name of the agency.
    pub agency: String,
    /// The language of the instructions.
    pub language: Language,
    /// The time of the files.
    pub time: Timestamp,
}

/// Writes a package, and sends the ZIP file in parts. After an error, the file has no directory.
/// `source` must treat a repeated copy of a clip as the same copy.
pub async fn write_zip<S: Source<Error: ToString> + Send + 'static>(
    source: Arc<S>,
    request: &Request,
    delivery: &Delivery,
    receiver: mpsc::Sender<Bytes>,
) -> Result<Verified, PackageError<S::Error>> {
    let zip = Zip::new(receiver, zip_time(delivery.time).unwrap_or_default());
    let mut sink = ZipSink::new(zip, delivery.folder.clone(), source.clone());
    let verified = write(&*source, request, &mut sink, |_| {}).await?;
    let (zip, paths) = sink.into_parts();
    let files = verified.report.items.iter().map(|it| Listed::new(it, &paths)).collect();
    let case = request.case.as_deref();
    let redacted_copy = verified.redacted_copy.as_ref().map(|it| it.path.as_str());
    let completed = complete(zip, Instructions { delivery, case, files, redacted_copy }).await;
    completed.map_err(|source| PackageError::Sink { path: delivery.folder.clone(), source })?;
    Ok(verified)
}

async fn complete(mut zip: Zip, instructions: Instructions<'_>) -> io::Result<()> {
    let page = printable::lines(&instructions.render().expect("a string grows"));
    let name = instructions.delivery.language.t("instructions-file-name");
    for (name, text) in [VERIFIERS[0], VERIFIERS[1], (name, &page)] {
        zip.begin(name, text.len() as u64)?;
        zip.append(text.as_bytes()).await?;
    }
    zip.finish().await
}

fn zip_time(time: Timestamp) -> Option<DateTime> {
    let time = jiff::tz::Offset::UTC
        .to_datetime(jiff::Timestamp::from_millisecond(time.as_millis()).ok()?);
    let [month, day, hour, minute] =
        [time.month(), time.day(), time.hour(), time.minute()].map(i8::cast_unsigned);
    DateTime::from_date_and_time(time.year().cast_unsigned(), month, day, hour, minute, 0).ok()
}

#[derive(Template)]
#[template(path = "instructions.html")]
struct Instructions<'a> {
    delivery: &'a Delivery,
    case: Option<&'a str>,
    files: Vec<Listed<'a>>,
    /// Its path, if the package has that instead of evidence.
    redacted_copy: Option<&'a str>,
}

/// A file of evidence, with the name that it had at its upload.
struct Listed<'a> {
    name: &'a str,
    path: &'a str,
    /// `None` for a clip.
    size: Option<String>,
}

impl<'a> Listed<'a> {
    fn is_passive(&self) -> bool {
        file_types::is_passive(self.path)
    }

    fn new(item: &'a Item, paths: &'a [String]) -> Self {
        let stem = if item.clip.is_some() { "clip" } else { "content" };
        let start = format!("data/{}/{stem}.", item.evidence_id);
        let mut described = item.private.iter().flat_map(|it| &it.descriptor);
        Self {
            name: described.find(|it| it.0 == "file-name").map_or(&item.evidence_id, |it| &it.1),
            path: paths.iter().find(|it| it.starts_with(&start)).expect("it was verified"),
            size: item.clip.is_none().then(|| text::size(item.size)),
        }
    }
}
