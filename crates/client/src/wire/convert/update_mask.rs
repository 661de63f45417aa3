//! Partial updates (AIP-134). The fields that `update_mask` omits come from the revision that `etag`
//! names. A revision never changes, so a retry results in the same command.

use crate::wire::{CommandRequest, FieldError, parse_etag, v1};

/// A request with an `update_mask`.
pub trait PartialUpdate: CommandRequest {
    /// The message whose fields the mask names.
    type Fields;

    /// Returns ID and revision of the record to complete the request with, or `None` if there is no
    /// mask.
    ///
    /// # Errors
    /// If there is a mask but no valid `etag`.
    fn base(&self) -> Result<Option<(String, u32)>, FieldError>;

    /// Takes the fields that the mask omits from `base`.
    ///
    /// # Errors
    /// If the mask names an unknown field.
    fn complete(&mut self, base: Self::Fields) -> Result<(), FieldError>;
}

macro_rules! partial_updates {
    ($(
        $request:ident.$field:ident: $fields:ident { $($path:ident),+ $(,)? }
        except { $($fixed:ident),* } id $id:expr;
    )+) => {$(
        impl PartialUpdate for v1::$request {
            type Fields = v1::$fields;

            fn base(&self) -> Result<Option<(String, u32)>, FieldError> {
                if self.update_mask.as_ref().is_none_or(|mask| mask.paths.is_empty()) {
                    return Ok(None);
                }
                if self.etag.is_empty() {
                    let reason = "is required with `update_mask`".to_owned();
                    return Err(FieldError { reason, ..FieldError::required() }.in_field("etag"));
                }
                let id: fn(&Self) -> Option<&String> = $id;
                Ok(Some((id(self).cloned().unwrap_or_default(), parse_etag(&self.etag)?)))
            }

            fn complete(&mut self, mut base: v1::$fields) -> Result<(), FieldError> {
                let given = self.$field.take().unwrap_or_default();
                let v1::$fields { $($path,)+ $($fixed: _,)* } = &given;
                for path in self.update_mask.take().unwrap_or_default().paths {
                    match path.as_str() {
                        $(stringify!($path) => base.$path.clone_from($path),)+
                        _ => {
                            let known = [$(stringify!($path)),+].join(", ");
                            let reason = format!("has {path:?}; must have only {known}");
                            return Err(FieldError::new(reason).in_field("update_mask"));
                        }
                    }
                }
                self.$field = Some(base);
                Ok(())
            }
        }
    )+};
}

partial_updates! {
    UpdateOrgUnitRequest.org_unit: OrgUnit { title, active }
        except { id, parent, revision } id |it| Some(&it.org_unit.as_ref()?.id);
    UpdatePersonRequest.person: Person { title, role, org_unit, certificate_no, clearance, active }
        except { id, revision } id |it| Some(&it.person.as_ref()?.id);
    UpdateRecorderRequest.recorder: Recorder { model, org_unit, signing_key, issued_to, active }
        except { id, revision } id |it| Some(&it.recorder.as_ref()?.id);
    UpdateStationRequest.station: Station { org_unit, active }
        except { id, revision } id |it| Some(&it.station.as_ref()?.id);
    UpdateEvidenceRequest.descriptor: Descriptor {
        captured_at, captured_until, recorder, officers, location, note, file_name, media_type,
        notice_at_ms, device_ahead_ms, station_at, source, document, signed_by, landmark, recipient,
        consent, screenshot,
    } except { kind, case, stage, recording, sequence, classification, routine, recorder_signature }
        id |it| Some(&it.evidence);
}
