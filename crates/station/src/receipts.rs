//! Verifies signed receipts, and keeps them in the state directory. In each function, `claimed` has the
//! hash of the bytes that were read, and the ID that the gateway has named.

use std::fs;

use custos_core::{ErrorKind, Timestamp, UploadKey};
use custos_fsutil::{Readers, create_directory, write_atomically};
use custos_verify::{key_set::KeySet, receipt, report::Item};
use custos_wire::v1::GetReceiptRequest;
use tracing::info;

use crate::{Station, StationError, blocking, seal::Sealed};

pub(crate) const KEY_FILE: &str = "custos.keys";
const FOLDER: &str = "receipts";

impl Station {
    /// Returns the keys of the ledger. Without a key file, those of the first contact are saved.
    pub(crate) async fn keys(&self) -> Result<&KeySet, StationError> {
        let fetch = async || {
            let keys = self.client().signed_checkpoint().await?.keys;
            let (path, text) = (self.config.state.join(KEY_FILE), keys.to_string());
            let error = StationError::file(&path);
            info!(log = keys.origin, path = %path.display(), "saving the keys of the ledger");
            let write = move || write_atomically(&path, text.as_bytes(), Readers::Everyone);
            blocking(write).await.map(|()| keys).map_err(error)
        };
        self.keys.get_or_try_init(fetch).await
    }

    pub(crate) async fn fetch_receipt(&self, claimed: Sealed) -> Result<Sealed, StationError> {
        let request =
            GetReceiptRequest { evidence: claimed.evidence_id.to_string(), read_back: false };
        let error = match self.client().call(request).await {
            Ok(response) => return self.keep_receipt(response.signed_receipt, claimed).await,
            Err(error) => error,
        };
        // A station is not cleared for evidence that was classified after its upload.
        match error.kind() == ErrorKind::PermissionDenied && self.has_receipt(claimed).await? {
            true => Ok(claimed),
            false => Err(error.into()),
        }
    }

    /// Returns whether a saved receipt confirms the claim.
    pub(crate) async fn has_receipt(&self, claimed: Sealed) -> Result<bool, StationError> {
        let (folder, name) =
            (self.config.state.join(FOLDER), format!("{}.receipt", claimed.evidence_id));
        let keys = self.keys().await?;
        let saved = blocking(move || {
            let mut days = fs::read_dir(folder).ok()?.flatten();
            days.find_map(|it| fs::read_to_string(it.path().join(&name)).ok())
        });
        Ok(saved.await.is_some_and(|it| verified(&it, keys, claimed).is_ok()))
    }

    pub(crate) async fn keep_receipt(
        &self,
        text: String,
        claimed: Sealed,
    ) -> Result<Sealed, StationError> {
        let (item, evidence_id) =
            (verified(&text, self.keys().await?, claimed)?, claimed.evidence_id);
        let time = Timestamp::from_millis(item.sealed_at_ms).to_string();
        let folder = self.config.state.join(FOLDER).join(time.split('T').next().unwrap_or(&time));
        let path = folder.join(format!("{evidence_id}.receipt"));
        // Two cameras can have the same evidence.
        let _only =
            self.lock_key(UploadKey(*blake3::hash(evidence_id.as_bytes()).as_bytes())).await;
        blocking(move || {
            create_directory(&folder)
                .and_then(|()| write_atomically(&path, text.as_bytes(), Readers::Everyone))
                .map_err(StationError::file(&path))
        })
        .await?;
        Ok(Sealed { is_read_back: item.read_back_chunks > 0, ..claimed })
    }
}

fn verified(text: &str, keys: &KeySet, claimed: Sealed) -> Result<Item, StationError> {
    let report = receipt::verify(text.as_bytes(), keys);
    let items = report.map_err(|it| StationError::WrongReceipt(it.to_string()))?.items;
    let item = items.into_iter().next().filter(|it| {
        (it.size, it.content.blake3) == (claimed.size, claimed.blake3.0)
            && it.evidence_id == claimed.evidence_id.to_string()
    });
    item.ok_or_else(|| StationError::WrongReceipt("the receipt is for other evidence".to_owned()))
}
