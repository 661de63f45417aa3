//! I10: the buffers are always large enough for a chunk of any allowed size.

use custos_core::{ChunkSize, ErasureProfile};
use custos_gateway::GatewayOptions;
use custos_ports::fakes::Fault;

use crate::rig::{Rig, footage, options};

#[tokio::test]
async fn i10_a_chunk_of_64_mib_can_be_read_with_two_stores_offline() {
    let large = GatewayOptions { chunk_size: ChunkSize::MAX, ..options(ErasureProfile::P4_2) };
    let rig = Rig::with_options(6, 6, large);
    let bytes = footage(ChunkSize::MAX.bytes() + 5);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    rig.fail(&[0, 3], Fault::Offline);
    rig.check(&receipt, &bytes).await;
}
