//! The notes that the packages of a grant have.

use custos_core::{LogIndex, records::IncludeNotes};
use custos_wire::v1::{PackageNote, PreviewPackageRequest, PreviewPackageResponse};
use serde_json::json;

use super::Session;
use crate::{error::Result, printable};

/// Records the choice if there is one, and lists the notes.
pub(super) async fn run(
    session: &Session<'_>,
    grant: &str,
    choice: Option<Vec<u64>>,
) -> Result<()> {
    if let Some(choice) = choice {
        let (grant, notes) = (grant.to_owned(), choice.into_iter().map(LogIndex).collect());
        session.submit(session.client.execute(IncludeNotes { grant, notes })).await?;
    }
    let preview = session.preview_package(grant).await?;
    for PackageNote { log_index, evidence, author, text, included, .. } in &preview.notes {
        let object = json!({
            "log_index": log_index, "evidence_id": evidence, "author": author, "text": text,
            "included": included,
        });
        let state = if *included { "included" } else { "withheld" };
        let line = format!("{log_index:>6}  {state}  {evidence}  {author}: {text}");
        session.console.print(&object, [printable::line(&line)])?;
    }
    if preview.notes.is_empty() {
        session.note("no notes that a package of this grant can have");
    } else if preview.has_more_notes {
        session.console.warn("further notes are withheld; `custos note ls --json` lists them");
    }
    Ok(())
}

impl Session<'_> {
    async fn preview_package(&self, grant: &str) -> Result<PreviewPackageResponse> {
        Ok(self.client.call(PreviewPackageRequest { grant: grant.to_owned() }).await?)
    }

    /// Follows a command that has succeeded, so it is silent if an older cluster cannot answer.
    pub(in crate::commands) async fn mention_notes(&self, grant: &str) {
        let notes = self.preview_package(grant).await.unwrap_or_default().notes;
        let included = notes.iter().filter(|it| it.included).count();
        if !notes.is_empty() {
            self.note(&format!(
                "notes in the packages of {grant}: {included} of {}; its approver chooses them \
                 with `custos grant notes {grant}`",
                notes.len()
            ));
        }
    }
}
