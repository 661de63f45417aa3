//! Decides whether the serial number of a USB device identifies a camera.

use crate::local::names::valid_name;

/// Parts of the names of card readers, in lower case and without spaces and punctuation.
const READERS: [&str; 7] = [
    "reader",
    "crw",
    "sdmmc",
    "multicard",
    "compactflash",
    "genericstoragedevice",
    "massstorageclass",
];

/// What a USB device says about itself.
#[derive(Debug)]
pub(super) struct Usb {
    pub(super) serial: String,
    /// The names of its maker and product.
    pub(super) model: String,
}

impl Usb {
    /// `configured` is the value of `usb_serial`.
    pub(super) fn serial_of_camera(&self, configured: Option<bool>) -> Option<String> {
        let is_own = configured.unwrap_or_else(|| !self.is_reader() && !self.has_placeholder());
        Some(valid_name(&self.serial)).filter(|it| is_own && !it.is_empty())
    }

    fn is_reader(&self) -> bool {
        let model = self.model.to_lowercase().replace(|it: char| !it.is_alphanumeric(), "");
        READERS.iter().any(|it| model.contains(it))
    }

    /// Firmware often keeps the number of its development kit, so that all devices have the same.
    fn has_placeholder(&self) -> bool {
        let serial = self.serial.to_lowercase();
        let digits = serial.trim_start_matches('0');
        digits.starts_with("123456789") || digits.chars().all(|it| it == 'f')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_numbers_of_readers_and_placeholders_name_no_camera_unless_configured() {
        for (model, serial, is_camera) in [
            ("Body Camera Linux File-Stor Gadget", "A000042", true),
            ("Body Camera", "0000001", true),
            ("Body Camera", "0123456789ABCDEF", false),
            ("Body Camera", "00000000", false),
            ("USB3.0 Card Reader", "000000001532", false),
            ("Generic- SD/MMC", "20120926571200000", false),
            ("USB Storage Generic STORAGE DEVICE", "000000000272", false),
        ] {
            let usb = Usb { serial: serial.into(), model: model.into() };
            assert_eq!(usb.serial_of_camera(None).is_some(), is_camera, "{usb:?}");
            assert_eq!(usb.serial_of_camera(Some(true)).as_deref(), Some(serial));
            assert_eq!(usb.serial_of_camera(Some(false)), None);
        }
    }
}
