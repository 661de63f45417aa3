//! Converts between a released type and its inner counterpart through their protobuf bytes, so that
//! neither side names the fields of the other.

use custos_wire::ProtoField as InnerField;
use prost::Message;

use crate::{
    BackupFile, BackupHead, ClientError,
    core::{
        Checkpoint, Descriptor, Receipt,
        details::DescriptorDetails,
        records::{Party, Person, SigningContext},
    },
    wire::{ProtoField, v1},
};

/// A released type, with its message in the released and in the current schema.
pub(crate) trait Bridged: ProtoField<Self::Released> {
    type Released: Message + Default;
    type Current: Message + Default;
}

macro_rules! bridged {
    ($($name:ident => $message:ident,)+) => {$(
        impl Bridged for $name {
            type Released = v1::$message;
            type Current = custos_wire::v1::$message;
        }
    )+};
}

bridged! {
    BackupFile => BackupFile,
    BackupHead => BackupHead,
    Checkpoint => Checkpoint,
    Descriptor => Descriptor,
    DescriptorDetails => DescriptorDetails,
    Party => Party,
    Person => Person,
    Receipt => UploadReceipt,
    SigningContext => GetSigningContextResponse,
}

pub(crate) fn to_inner<T: Bridged, I: InnerField<T::Current>>(value: &T) -> I {
    I::from_proto(transcode(&value.to_proto())).expect("every released value stays valid")
}

/// Fails for a value of an enum that the released type lacks.
pub(crate) fn from_inner<T: Bridged>(
    value: &impl InnerField<T::Current>,
) -> Result<T, ClientError> {
    Ok(T::from_proto(transcode(&value.to_proto()))?)
}

fn transcode<M: Message + Default>(message: &impl Message) -> M {
    M::decode(message.encode_to_vec().as_slice()).expect("released fields keep their types")
}
