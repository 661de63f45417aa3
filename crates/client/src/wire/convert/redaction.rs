//! Redactions and their masks.

use crate::{
    core::redaction::{
        Draft, FaceTrack, KeyFrame, Mask, MaskKind, MaskReason, PictureSize, Redaction,
        RedactionDetails, RedactionPage, RedactionState, RedactionStep,
    },
    wire::{
        FieldError, ProtoField,
        proto_field::text_in_proto,
        proto_message,
        v1::{
            self,
            redaction_step::{Detect, Render, Save, Step, Submit},
        },
    },
};

text_in_proto!(MaskKind, MaskReason, RedactionState);
proto_message!(PictureSize => v1::PictureSize { width, height });
proto_message!(KeyFrame => v1::KeyFrame { at_ms, x, y, width, height });
proto_message!(Mask => v1::Mask {
    id, kind, reason, off, start_ms, end_ms, picture, key_frames, doubtful_ms,
});
proto_message!(Draft => v1::RedactionDraft { label, masks });
proto_message!(FaceTrack => v1::FaceTrack { jpeg_base64 } required { mask });
proto_message!(Redaction => v1::Redaction {
    id, original, start_ms, end_ms, state, revision, grant, editors, detection, proposals,
    rendering, copy, watched_by, returned, released, release_index,
});
proto_message!(RedactionDetails => v1::RedactionDetails {
    application, application_revision, reasons, may_edit, may_release,
} required { redaction, draft });

impl ProtoField<v1::ListRedactionsResponse> for RedactionPage {
    fn to_proto(&self) -> v1::ListRedactionsResponse {
        let next_page_token = self.next.clone().unwrap_or_default();
        v1::ListRedactionsResponse { redactions: self.redactions.to_proto(), next_page_token }
    }

    fn from_proto(sent: v1::ListRedactionsResponse) -> Result<Self, FieldError> {
        let next = Some(sent.next_page_token).filter(|it| !it.is_empty());
        Ok(Self { redactions: ProtoField::from_proto(sent.redactions)?, next })
    }
}

impl ProtoField<v1::RedactionStep> for RedactionStep {
    fn to_proto(&self) -> v1::RedactionStep {
        let step = match self.clone() {
            Self::Save { draft, revision } => {
                Step::Save(Save { draft: Some(draft.to_proto()), revision })
            }
            Self::Detect => Step::Detect(Detect {}),
            Self::Render { revision } => Step::Render(Render { revision }),
            Self::Submit { grant, revision } => Step::Submit(Submit { grant, revision }),
            Self::Return { reason } => Step::ReturnReason(reason),
            Self::Cancel { reason } => Step::CancelReason(reason),
        };
        v1::RedactionStep { step: Some(step) }
    }

    fn from_proto(sent: v1::RedactionStep) -> Result<Self, FieldError> {
        Ok(match sent.step.ok_or_else(FieldError::required)? {
            Step::Save(Save { draft, revision }) => {
                let draft = draft.ok_or_else(FieldError::required).and_then(Draft::from_proto);
                Self::Save { draft: draft.map_err(|it| it.in_field("save.draft"))?, revision }
            }
            Step::Detect(_) => Self::Detect,
            Step::Render(Render { revision }) => Self::Render { revision },
            Step::Submit(Submit { grant, revision }) => Self::Submit { grant, revision },
            Step::ReturnReason(reason) => Self::Return { reason },
            Step::CancelReason(reason) => Self::Cancel { reason },
        })
    }
}
