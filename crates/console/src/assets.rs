//! The style sheet and the scripts, which are part of the program.

use std::sync::LazyLock;

use axum::{
    extract::Path,
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::{IntoResponse, Response},
};

use crate::failure::Failure;

macro_rules! assets {
    ($($name:literal),+ $(,)?) => { [$(($name, include_str!(concat!("../assets/", $name)))),+] };
}

const ASSETS: &[(&str, &str)] = &assets![
    "console.css",
    "icon.svg",
    "check.js",
    "polyfills.js",
    "main.js",
    "session.js",
    "forms.js",
    "consequences.js",
    "times.js",
    "navigation.js",
    "player.js",
    "review.js",
    "screen.js",
    "playlist.js",
    "still.js",
    "administration.css",
    "import.js",
    "policy.js",
    "precautions.js",
    "track.js",
    "transcript.css",
    "transcript.js",
    "bulk.js",
    "cases.css",
    "picker.js",
    "custody.css",
    "downloads.js",
    "note_choices.js",
    "help.css",
    "holds.js",
    "picture.js",
    "viewer.js",
    "copy.js",
    "pictures.css",
    "posters.js",
    "preview.js",
    "sprite.js",
    "redaction.css",
    "redaction_draft.js",
    "redaction_editor.js",
    "redaction_faces.js",
    "redaction_jobs.js",
    "redaction_list.js",
    "redaction_masks.js",
    "redaction_release.js",
    "redaction_stage.js",
    "redaction_start.js",
    "redaction_tools.js",
    "redaction_tracks.js",
    "redaction_words.js",
    "redaction_workspace.js",
    "sign_outside.js",
    "account.css",
    "account.js",
    "blake3.js",
    "directory.js",
    "elements.js",
    "hash.js",
    "hash_worker.js",
    "transfer.js",
    "trust.js",
    "upload.js",
    "verification.js",
];
/// Older browsers run no modules in a service worker.
const WORKER: &str = concat!(
    include_str!("../assets/blake3.js"),
    include_str!("../assets/polyfills.js"),
    include_str!("../assets/worker.js")
);
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// A part of the URLs of assets that changes with their content.
pub(crate) static VERSION: LazyLock<String> = LazyLock::new(|| {
    let all: String = ASSETS.iter().map(|(_, text)| *text).collect();
    blake3::hash(all.as_bytes()).to_hex()[..12].to_owned()
});

pub(crate) async fn serve(
    Path((version, name)): Path<(String, String)>,
) -> Result<Response, Failure> {
    let (_, text) = ASSETS.iter().find(|it| it.0 == name).ok_or_else(Failure::not_found)?;
    let media_type = match name.rsplit('.').next() {
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => SCRIPT,
    };
    // During an upgrade, the page can come from a gateway with another version.
    let cache = if version == *VERSION { "max-age=31536000, immutable" } else { "no-store" };
    Ok(([(CONTENT_TYPE, media_type), (CACHE_CONTROL, cache)], *text).into_response())
}

pub(crate) async fn worker() -> Response {
    ([(CONTENT_TYPE, SCRIPT)], WORKER).into_response()
}
