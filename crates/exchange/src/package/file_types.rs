//! Which files of a package a clerk can open without running what an uploader has put into them.
//!
//! The extension decides which program opens a file. No list of dangerous ones is complete, so only
//! the files that are known to be passive get a link.

use custos_verify::package::is_extension;

/// No program opens it by default.
const NEUTRAL: &str = "bin";
/// Recordings, pictures, and documents without macros.
const PASSIVE: &str = "\
    mp4 m4v mov mkv webm avi ts mts m2ts mpg mpeg 3gp flv wmv mp3 m4a aac wav flac ogg opus amr wma \
    jpg jpeg png gif webp bmp tif tiff heic heif avif pdf txt docx xlsx pptx";
/// Pages, scripts, programs and shortcuts, which a double click runs.
const ACTIVE: &str = "\
    html htm shtml shtm xhtml xht xhtm mht mhtml svg svgz xml xsl xslt hta chm swf \
    js jse mjs vbs vbe wsf wsh ps1 bat cmd sh command py pyw pyc pyz jar jnlp \
    exe com scr pif cpl msc msi msp msix appx apk appimage reg lnk url scf desktop webloc";

fn has(list: &str, extension: &str) -> bool {
    list.split(' ').any(|it| it == extension)
}

/// Returns the path under which a file is stored. `stem` ends with a dot.
pub(super) fn path_of(stem: &str, extension: &str) -> String {
    let is_kept = is_extension(extension) && !has(ACTIVE, extension);
    format!("{stem}{}", if is_kept { extension } else { NEUTRAL })
}

pub(super) fn is_passive(path: &str) -> bool {
    path.rsplit_once('.').is_some_and(|(_, extension)| has(PASSIVE, extension))
}
