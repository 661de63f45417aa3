//! What the processor can do, less what `CUSTOS_CPU_MASK` hides.

use std::{env, sync::LazyLock};

use crate::Lanes;

const MASK: &str = "CUSTOS_CPU_MASK";
/// Aws-lc reads this before `main`.
const AWS_LC_MASK: &str = "OPENSSL_ia32cap";

/// Instructions that may be used. A value never has one that the processor lacks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Features {
    pub(crate) sha: bool,
    pub(crate) avx2: bool,
    /// The other instructions that came with AVX2. A hypervisor can hide each of them.
    haswell: bool,
    pub(crate) vaes: bool,
    pub(crate) avx512: bool,
}

/// A mask names an unknown feature.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{MASK} has {0:?}; it must be a list of sha, avx2, vaes and avx512, separated by commas")]
pub struct MaskError(String);

static IN_USE: LazyLock<Result<Features, MaskError>> = LazyLock::new(|| {
    Features::detect().without(&env::var_os(MASK).unwrap_or_default().to_string_lossy())
});

impl Features {
    /// Returns the features that this process uses.
    #[must_use]
    pub fn in_use() -> Self {
        IN_USE.clone().unwrap_or_else(|_| Self::detect())
    }

    /// Returns all features of the processor.
    #[must_use]
    pub fn detect() -> Self {
        #[cfg(target_arch = "x86_64")]
        {
            use std::is_x86_feature_detected as has;
            Self {
                sha: has!("sha") && has!("sse4.1"),
                avx2: has!("avx2"),
                haswell: has!("bmi1") && has!("bmi2") && has!("lzcnt") && has!("movbe"),
                vaes: has!("avx2") && has!("vaes") && has!("vpclmulqdq"),
                avx512: has!("avx512vl") && has!("avx512bw") && has!("avx512dq"),
            }
        }
        #[cfg(not(target_arch = "x86_64"))]
        Self::default()
    }

    /// Removes the features of a list such as `sha,vaes`, and those that depend on them.
    ///
    /// # Errors
    /// If the list has an unknown name.
    pub fn without(mut self, mask: &str) -> Result<Self, MaskError> {
        for name in mask.split([',', ' ']).filter(|name| !name.is_empty()) {
            match name.to_ascii_lowercase().as_str() {
                "sha" => self.sha = false,
                "avx2" => self = Self { sha: self.sha, ..Self::default() },
                "vaes" => self.vaes = false,
                "avx512" => self.avx512 = false,
                _ => return Err(MaskError(name.to_owned())),
            }
        }
        Ok(self)
    }

    /// Returns whether the kernel of `reed-solomon-erasure` may run. On x86-64 it is compiled for
    /// Haswell, and on aarch64 for NEON, which every such processor has.
    #[must_use]
    pub fn has_vector_parity(self) -> bool {
        cfg!(target_arch = "aarch64") || (self.avx2 && self.haswell)
    }

    /// The bits of these features in EBX and ECX of the seventh leaf of `cpuid`.
    fn cpuid_bits(self) -> u64 {
        [(self.avx2, 5), (self.avx512, 16), (self.sha, 29), (self.vaes, 32 + 9)]
            .into_iter()
            .map(|(is_present, bit)| u64::from(is_present) << bit)
            .sum()
    }
}

/// Checks `CUSTOS_CPU_MASK`. The kernels ignore an invalid one.
///
/// # Errors
/// If it has an unknown name.
pub fn check_mask() -> Result<(), MaskError> {
    IN_USE.clone().map(drop)
}

/// Returns the environment variable with which a program must start for aws-lc to obey the mask,
/// unless it has started with it.
#[must_use]
pub fn aws_lc_mask() -> Option<(&'static str, String)> {
    let hidden = Features::detect().cpuid_bits() & !Features::in_use().cpuid_bits();
    let value = format!("~0x0:~{hidden:#x}");
    let is_set = env::var(AWS_LC_MASK).is_ok_and(|it| it == value);
    (hidden != 0 && !is_set).then_some((AWS_LC_MASK, value))
}

/// Names the paths that this process uses.
#[must_use]
pub fn paths() -> String {
    let features = Features::in_use();
    let sha256 = if features.sha { "SHA instructions" } else { "assembly of aws-lc" };
    let lanes = Lanes::new(features).map_or_else(String::new, |lanes| format!(", {lanes}"));
    let aes_gcm = match (features.vaes, features.avx512) {
        (true, true) => "VAES with AVX-512",
        (true, false) => "VAES with AVX2",
        (false, _) => "assembly of aws-lc",
    };
    let parity = if features.has_vector_parity() { "vector instructions" } else { "tables" };
    format!("SHA-256: {sha256}{lanes}; AES-GCM: {aes_gcm}; parity: {parity}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mask_only_removes_features() {
        let all = Features { sha: true, avx2: true, haswell: true, vaes: true, avx512: true };
        assert_eq!(all.without(""), Ok(all));
        assert_eq!(all.without("SHA, vaes,"), Ok(Features { sha: false, vaes: false, ..all }));
        assert_eq!(all.without("avx2,sha"), Ok(Features::default()));
        assert_eq!(all.without("sha,neon"), Err(MaskError("neon".into())));
    }
}
