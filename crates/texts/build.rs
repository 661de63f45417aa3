//! Lists the catalogues, so that a new language or topic needs no change of the code.

use std::{
    env,
    error::Error,
    fmt::Write as _,
    fs, io,
    path::{Path, PathBuf},
};

fn main() -> Result<(), Box<dyn Error>> {
    let locales = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("locales");
    println!("cargo::rerun-if-changed={}", locales.display());
    let mut folders = children(&locales)?;
    folders.retain(|folder| folder.is_dir());
    folders.sort_by_key(|folder| !folder.ends_with("en"));
    let mut code = String::from("&[");
    for folder in folders {
        write!(code, "({:?}, &[", folder.strip_prefix(&locales)?)?;
        include(&folder, &mut code)?;
        code += "]),";
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("catalogues.rs"), code + "]")?)
}

fn include(folder: &Path, code: &mut String) -> Result<(), Box<dyn Error>> {
    for path in children(folder)? {
        if path.is_dir() {
            include(&path, code)?;
        } else if path.extension().is_some_and(|extension| extension == "ftl") {
            write!(code, "include_str!({path:?}),")?;
        }
    }
    Ok(())
}

fn children(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    let mut paths = entries.collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
