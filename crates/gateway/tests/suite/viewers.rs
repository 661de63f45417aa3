//! I10: streams read ahead within limits, so that many viewers can share one certificate.

use std::time::Duration;

use custos_core::{ChunkIndex, ChunkSize, ErasureProfile, Receipt, records::GrantScope};
use custos_gateway::{GatewayOptions, playback::View};
use custos_ledger::ViewRequest;
use custos_ports::fakes::Fault;

use crate::rig::{Rig, footage, officer, options};

/// Returns a gateway with evidence of three chunks of the default size.
async fn with_evidence() -> (Rig, Receipt, Vec<u8>) {
    let options =
        GatewayOptions { chunk_size: ChunkSize::DEFAULT, ..options(ErasureProfile::P4_2) };
    let rig = Rig::with_options(6, 6, options);
    let bytes = footage(3 * ChunkSize::DEFAULT.bytes());
    (rig.put(1, &bytes).await.map(|receipt| (rig, receipt, bytes))).expect("uploaded")
}

async fn open(rig: &Rig, receipt: &Receipt) -> View {
    let (evidence_id, scope) = (receipt.evidence_id, GrantScope::View);
    let request =
        ViewRequest { evidence_id, start: 0, end: None, purpose: None, scope, grant: None };
    rig.gateway.open_view(&officer(), request).await.expect("opened")
}

#[tokio::test(start_paused = true)]
async fn i10_sixty_four_viewers_at_the_speed_of_a_video_do_not_wait_for_each_other() {
    let (rig, receipt, bytes) = with_evidence().await;
    let mut views = Vec::new();
    for _ in 0..64 {
        views.push((open(&rig, &receipt).await, 0));
    }
    for round in 0..7 {
        // Fails if the other viewers hold all buffers.
        for (view, offset) in &mut views {
            let frames = view.next_frames().await.expect("a buffer is free").expect("frames");
            assert!(round > 0 || frames.iter().count() == 1, "the first frame is sent alone");
            for frame in frames {
                assert!(bytes[*offset..].starts_with(&frame.data));
                *offset += frame.data.len();
            }
        }
        tokio::time::advance(Duration::from_millis(250)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn i2_a_chunk_with_an_unusable_shard_is_rebuilt_once() {
    for (store, fault) in [(0, Fault::Offline), (1, Fault::Corrupt), (2, Fault::Lies)] {
        let (rig, receipt, bytes) = with_evidence().await;
        rig.fail(&[store], fault);
        rig.check(&receipt, &bytes).await;
        assert_eq!(rig.metrics.degraded_reads.get(), 3, "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn i10_paused_viewers_of_rebuilt_chunks_do_not_keep_the_buffers_from_others() {
    let (rig, receipt, bytes) = with_evidence().await;
    rig.fail(&[0], Fault::Offline);
    let watch = async |_| {
        let (mut view, mut offset) = (open(&rig, &receipt).await, 0);
        for round in 0..3 {
            for frame in view.next_frames().await.expect("a buffer is free").expect("frames") {
                assert!(bytes[offset..].starts_with(&frame.data));
                offset += frame.data.len();
            }
            // Longer than the others wait for a buffer.
            view.wait_for_client(tokio::time::sleep(Duration::from_secs(60 + round))).await;
        }
    };
    futures::future::join_all((0..40).map(watch)).await;
}

#[tokio::test(start_paused = true)]
async fn a_second_seek_reads_only_its_frames_but_a_whole_view_reads_everything() {
    let (rig, receipt, bytes) = with_evidence().await;
    let read = async |start, end| {
        let (evidence_id, scope) = (receipt.evidence_id, GrantScope::View);
        let request = ViewRequest { evidence_id, start, end, purpose: None, scope, grant: None };
        rig.gateway.open_view(&officer(), request).await?.next_frames().await
    };
    read(0, Some(1)).await.expect("read");
    // Only the first shard of the first chunk is left. The outboard was in the fourth.
    for store in &rig.stores {
        let others =
            store.keys().into_iter().filter(|it| (it.chunk, it.slot.0) != (ChunkIndex(0), 0));
        others.for_each(|key| store.damage(key));
    }
    let frames = read(1 << 16, Some(2 << 16)).await.expect("read").expect("frames");
    assert!(frames.iter().map(|it| &it.data[..]).eq([&bytes[1 << 16..2 << 16]]));
    assert!(read(0, None).await.is_err());
}
