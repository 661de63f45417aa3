use crc_fast::crc32_iscsi as crc32c;
use data_encoding::{BASE64, HEXLOWER};
use md5::{Digest, Md5};

/// Payload bytes that one checksum covers.
pub(crate) const CHECK_BYTES: usize = 64 << 10;

/// CRC-32C of each 64 KiB of `payload`.
pub(crate) fn checksums_of(payload: &[u8]) -> Vec<u32> {
    payload.chunks(CHECK_BYTES).map(crc32c).collect()
}

/// Value of the header `x-amz-checksum-crc32c`: big-endian, base64.
pub(crate) fn header_value(bytes: &[u8]) -> String {
    BASE64.encode(&crc32c(bytes).to_be_bytes())
}

/// Whether an ETag is the MD5 of `bytes`, as it is for most objects that are uploaded in one part.
pub(crate) fn is_md5_of(tag: &str, bytes: &[u8]) -> bool {
    tag.trim_matches('"').eq_ignore_ascii_case(&HEXLOWER.encode(&Md5::digest(bytes)))
}
