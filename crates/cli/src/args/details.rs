//! Options for the details of a descriptor.

use clap::Args;
use custos_core::details::{DescriptorDetails, Position};

#[derive(Debug, Clone, Default, Args)]
pub(crate) struct DetailsArgs {
    /// Number of the first segment of the recording, so that a missing start is found (rule R5)
    #[arg(long, value_name = "N", help_heading = "Description")]
    first_sequence: Option<u64>,
    /// Number of the last segment of the recording, so that a missing end is found
    #[arg(long, value_name = "N", help_heading = "Description")]
    last_sequence: Option<u64>,
    /// Mark the evidence as important; a custodian then decides about a hold
    #[arg(long, help_heading = "Description")]
    important: bool,
    #[command(flatten)]
    scene: SceneArgs,
}

/// The details that can be corrected.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct SceneArgs {
    /// Somebody who was present besides officers and parties; can be repeated (rule R4)
    #[arg(long = "present", value_name = "NAME", help_heading = "Description")]
    others_present: Vec<String>,
    /// Latitude and longitude in degrees (WGS 84), such as 31.2304,121.4737 (rule R33)
    #[arg(long, value_name = "LAT,LON", allow_hyphen_values = true, help_heading = "Description")]
    position: Option<Position>,
}

impl DetailsArgs {
    /// Replaces the fields for which there is an option.
    pub(crate) fn over(&self, mut base: DescriptorDetails) -> DescriptorDetails {
        base.first_sequence = self.first_sequence.or(base.first_sequence);
        base.last_sequence = self.last_sequence.or(base.last_sequence);
        base.important |= self.important;
        self.scene.over(base)
    }
}

impl SceneArgs {
    /// Replaces the fields for which there is an option.
    pub(crate) fn over(&self, mut base: DescriptorDetails) -> DescriptorDetails {
        if !self.others_present.is_empty() {
            base.others_present.clone_from(&self.others_present);
        }
        base.position = self.position.or(base.position);
        base
    }
}
