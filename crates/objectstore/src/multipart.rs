//! Uploads of large objects in parts.

use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::{ChecksumAlgorithm, CompletedMultipartUpload, CompletedPart};
use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};

use crate::bucket::{Bucket, ChecksumVerification};
use crate::checksum::header_value;
use crate::failure::Failure;
use crate::limits::{PART_BYTES, PARTS_IN_FLIGHT_MAX};

pub(crate) type SentPart = (CompletedPart, ChecksumVerification);

impl Bucket {
    /// Uploads an object in concurrent parts. A failed upload is aborted.
    pub(crate) async fn put_parts(
        &self,
        name: &str,
        body: Bytes,
    ) -> Result<ChecksumVerification, Failure> {
        let upload_id = &self.begin_upload(name).await?;
        // A vector, because the compiler cannot prove that a stream with this closure is `Send`.
        let sends: Vec<_> = (1..)
            .zip(body.chunks(PART_BYTES))
            .map(|(number, part)| self.send_part(name, upload_id, number, body.slice_ref(part)))
            .collect();
        let outcome = match stream::iter(sends).buffered(PARTS_IN_FLIGHT_MAX).try_collect().await {
            Ok(sent) => self.complete_upload(name, upload_id, sent).await,
            Err(failure) => Err(failure),
        };
        if outcome.is_err() {
            self.abort_upload(name, upload_id).await;
        }
        outcome
    }

    /// Returns the ID of a new upload.
    pub(crate) async fn begin_upload(&self, name: &str) -> Result<String, Failure> {
        let request = self.client.create_multipart_upload().bucket(&self.location.bucket).key(name);
        let request = request.checksum_algorithm(ChecksumAlgorithm::Crc32C);
        let request = request.set_storage_class(self.storage_class.clone());
        let response = request.send().await.map_err(|error| Failure::of(&error, &self.location))?;
        let no_id = || Failure::Other(format!("{} returned no upload ID", self.location));
        response.upload_id.ok_or_else(no_id)
    }

    pub(crate) async fn abort_upload(&self, name: &str, upload_id: &str) {
        let abort = self.client.abort_multipart_upload().bucket(&self.location.bucket).key(name);
        if let Err(error) = abort.upload_id(upload_id).send().await {
            let failure = Failure::of(&error, &self.location);
            tracing::warn!(
                %name, %failure,
                "cannot abort an upload: a lifecycle rule should delete incomplete uploads"
            );
        }
    }

    pub(crate) async fn complete_upload(
        &self,
        name: &str,
        upload_id: &str,
        sent: Vec<SentPart>,
    ) -> Result<ChecksumVerification, Failure> {
        let is_verified = sent.iter().all(|(_, it)| *it == ChecksumVerification::ByServer);
        let parts = sent.into_iter().map(|(part, _)| part).collect();
        let parts = CompletedMultipartUpload::builder().set_parts(Some(parts)).build();
        let request =
            self.client.complete_multipart_upload().bucket(&self.location.bucket).key(name);
        let request = request.upload_id(upload_id).multipart_upload(parts);
        request.send().await.map_err(|error| Failure::of(&error, &self.location))?;
        Ok(if is_verified { ChecksumVerification::ByServer } else { ChecksumVerification::None })
    }

    pub(crate) async fn send_part(
        &self,
        name: &str,
        upload_id: &str,
        number: i32,
        part: Bytes,
    ) -> Result<SentPart, Failure> {
        let checksum = header_value(&part);
        let request = self.client.upload_part().bucket(&self.location.bucket).key(name);
        let request = request.upload_id(upload_id).part_number(number);
        let request = request.checksum_crc32_c(&checksum).body(ByteStream::from(part));
        let response = request.send().await.map_err(|error| Failure::of(&error, &self.location))?;
        let verification = self.compare_checksums(&checksum, response.checksum_crc32_c())?;
        // A server that reports no checksum does not expect one when the upload is completed.
        let checksum = (verification == ChecksumVerification::ByServer).then_some(checksum);
        let part = CompletedPart::builder()
            .part_number(number)
            .set_e_tag(response.e_tag().map(ToOwned::to_owned))
            .set_checksum_crc32_c(checksum)
            .build();
        Ok((part, verification))
    }
}
