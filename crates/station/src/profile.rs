//! How makers name and arrange files.

use std::sync::{Arc, LazyLock};

use serde::Deserialize;

use crate::{
    local::leftovers::is_leftover,
    pattern::{Fields, Pattern},
    zones::Zone,
};

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Profile {
    pub(crate) name: String,
    files: Vec<Pattern>,
    #[serde(default)]
    important: Vec<Pattern>,
    #[serde(default)]
    sidecars: Vec<Pattern>,
    #[serde(default)]
    ignore: Vec<Pattern>,
    pub(crate) zone: Option<Zone>,
    first_sequence: Option<u32>,
}

impl Profile {
    pub(crate) fn is_important(&self, path: &str) -> bool {
        self.important.iter().any(|it| it.matches(path))
    }

    /// Returns the number with which a recording starts, if the names say which one a file is of.
    pub(crate) fn first_sequence(&self) -> u64 {
        self.first_sequence.unwrap_or(1).into()
    }
}

/// The profiles that apply to a source. Each file is judged by itself, so that it is understood alike
/// whatever else is on the camera.
#[derive(Debug, Clone)]
pub(crate) struct Profiles(Vec<Arc<Profile>>);

impl Profiles {
    /// Returns the profile with a name, or else all. Those of the configuration come first.
    pub(crate) fn select(configured: &[Profile], name: Option<&str>) -> Result<Self, String> {
        static SHIPPED: LazyLock<Shipped> = LazyLock::new(|| {
            toml::from_str(include_str!("../profiles.toml")).expect("the profiles are valid")
        });
        #[derive(Deserialize)]
        struct Shipped {
            profile: Vec<Profile>,
        }
        let is_replaced = |it: &Profile| configured.iter().any(|own| own.name == it.name);
        let all = configured.iter().chain(SHIPPED.profile.iter().filter(|it| !is_replaced(it)));
        let selected = all.clone().filter(|it| name.is_none_or(|name| it.name == name));
        let selected: Vec<_> = selected.cloned().map(Arc::new).collect();
        if let Some(name) = name.filter(|_| selected.is_empty()) {
            let names: Vec<_> = all.map(|it| it.name.as_str()).collect();
            return Err(format!("there is no profile {name:?}; use one of {}", names.join(", ")));
        }
        Ok(Self(selected))
    }

    /// Gives a zone to the profiles that have none of their own.
    pub(crate) fn in_zone(mut self, zone: Option<&Zone>) -> Self {
        for profile in self.0.iter_mut().filter(|it| it.zone.is_none()) {
            Arc::make_mut(profile).zone = zone.cloned();
        }
        self
    }

    pub(crate) fn has_patterns(&self) -> bool {
        self.0.iter().any(|it| !it.files.is_empty())
    }

    pub(crate) fn is_ignored(&self, path: &str) -> bool {
        path.rsplit('/').next().is_some_and(is_leftover) || self.is_excluded(path)
    }

    /// Whether a profile says that this is no evidence, such as the voice prompts of a camera.
    pub(crate) fn is_excluded(&self, path: &str) -> bool {
        self.0.iter().flat_map(|it| &it.ignore).any(|it| it.matches(path))
    }

    pub(crate) fn is_sidecar(&self, path: &str) -> bool {
        self.0.iter().flat_map(|it| &it.sidecars).any(|it| it.matches(path))
    }

    pub(crate) fn understand<'a>(&self, path: &'a str) -> Option<(&Arc<Profile>, Fields<'a>)> {
        self.0.iter().find_map(|it| Some((it, it.files.iter().find_map(|it| it.fields(path))?)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pattern::Field;

    #[test]
    fn the_shipped_profiles_understand_the_names_of_their_makers() {
        let profiles = Profiles::select(&[], None).expect("all");
        for (path, expected) in [
            ("NOR_A000042_110421_20260301083000_0007.MP4", "nor A000042 110421 0007 T"),
            ("110421@202603010830000007.WAV", "platform 110421 0007 T"),
            ("A42_11042120260301083000_0007_IMP.MP4", "joined A42 110421 0007 T !"),
            ("DCAM_BWC-42_110421_20260301_083000_IMP.mp4", "dcam BWC-42 110421 T !"),
            ("mpt/2026-03-01/001/dav/08/08.30.00-08.35.00[R][0@0][0].mp4", "dahua 001 T"),
            ("DPB30/E_VIDEO/2026_0301_083000_001.MOV", "transcend T !"),
            ("DPB30/VIDEO/clip.MOV", "transcend"),
            ("DCIM/100GOPRO/GX020042.MP4", "gopro 0042 02"),
            ("GOPR0042.MP4", "gopro-old 0042"),
            ("Record/20260301_083000_EF.mp4", "blackvue F T !"),
            ("Axon_Body_3_Video_2026-03-01_0830_X6030042.mp4", "axon X6030042 T"),
        ] {
            use Field::{Channel, Officer, Recorder, Recording, Sequence};
            let (profile, fields) = profiles.understand(path).expect(path);
            let texts = [Recorder, Officer, Recording, Channel, Sequence].map(|it| fields.text(it));
            let mut words = vec![profile.name.as_str()];
            words.extend(texts.into_iter().flatten());
            words.extend((fields.time() == "2026-03-01T08:30".parse().ok()).then_some("T"));
            words.extend(profile.is_important(path).then_some("!"));
            assert_eq!(words.join(" "), expected);
        }
    }
}
