//! The holds, grants, samples and dispositions that fill the lists of the console after the year.

use anyhow::{Context, Result};
use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, Role, Stage, records::*, statistics::Counts,
};
use fastrand::Rng;
use futures::{StreamExt, TryStreamExt, stream};

use super::{AGENCY, Day, actor};
use crate::ledger::FILLERS;

/// By this day, the video of the first days has expired.
pub(super) const DAY: u32 = 375;
const DISPOSITIONS: usize = 20;
const DISPOSITION_ITEMS: usize = 256;
const GRANTS: usize = 5000;
const HOLDS: usize = 2000;
const SAMPLES: u32 = 12;

fn reason() -> String {
    "generated".to_owned()
}

impl Day<'_> {
    async fn put_routine(&self, station: usize, mut r: Rng) -> Result<EvidenceId> {
        let routine = Some(CaseType::Inspection);
        let video = Descriptor { routine, ..Descriptor::of_kind(EvidenceKind::Video) };
        self.put(station, video, Counts::default(), &mut r).await
    }

    /// Returns the items of each later disposition, one after another.
    pub(super) async fn put_to_dispose(&self, r: &mut Rng) -> Result<Vec<EvidenceId>> {
        let mut all = Vec::new();
        for squad in 0..DISPOSITIONS {
            // Video without a case is kept for three years.
            let case = format!("old-{squad}");
            let officers = vec![squad.to_string(), (squad + 1).to_string()];
            self.open_case(&case, squad, officers.clone(), r).await?;
            let video = Descriptor {
                case: Some(case),
                stage: Some(Stage::Investigation),
                officers,
                ..Descriptor::of_kind(EvidenceKind::Video)
            };
            for _ in 0..DISPOSITION_ITEMS {
                all.push(self.put(squad, video.clone(), Counts::default(), r).await?);
            }
        }
        Ok(all)
    }

    pub(super) async fn leave_backlog(&self, expired: &[EvidenceId], r: &mut Rng) -> Result<()> {
        for evidence in expired.chunks(DISPOSITION_ITEMS).map(<[_]>::to_vec) {
            self.execute(CreateDisposition { evidence, reason: reason() }).await?;
        }
        for month in (1..=SAMPLES).rev() {
            let since = self.now.as_millis() - i64::from(month) * 31 * 86_400_000;
            let since = custos_core::Timestamp::from_millis(since);
            self.execute(CreateSample {
                org_unit: AGENCY.to_owned(),
                since,
                until: Some(since.plus_days(31)),
                per: SampleGroup::OrgUnit,
                percent: None,
                count: Some(5),
            })
            .await?;
        }
        let numbers = stream::iter(0..GRANTS).map(|it| anyhow::Ok((it, r.fork())));
        let work = async |(number, r): (usize, Rng)| {
            let evidence = self.put_routine(number % self.squads, r).await?;
            if number < HOLDS {
                self.hold(number, evidence).await?;
            }
            self.grant(number, evidence).await
        };
        numbers.try_for_each_concurrent(FILLERS, work).await
    }

    /// One hold in 50 waits for its release.
    async fn hold(&self, number: usize, evidence: EvidenceId) -> Result<()> {
        let hold = CreateHold {
            reason: HoldReason::Litigation,
            text: None,
            reference: None,
            target: EvidenceFilter { evidence: Some(evidence), ..EvidenceFilter::default() },
            review_at: Some(self.now.plus_days(1 + number as u32 % 180)),
        };
        let hold = self.execute(hold).await?.context("no hold")?.id().to_owned();
        if number.is_multiple_of(50) {
            self.execute(RequestHoldRelease { hold, reason: reason() }).await?;
        }
        Ok(())
    }

    /// The custodian applies. One application in 25 waits for its decision.
    async fn grant(&self, number: usize, evidence: EvidenceId) -> Result<()> {
        let application = CreateGrant {
            external_party: None,
            scope: GrantScope::Copy,
            evidence: vec![evidence],
            case: None,
            range: None,
            clip: None,
            purpose: reason(),
            requested_until: None,
        };
        let grant = self.execute_as(actor("custodian", Role::Custodian), application).await?;
        let grant = grant.context("no grant")?.id().to_owned();
        if !number.is_multiple_of(25) {
            let approval = ApproveGrant { grant, reason: reason(), valid_until: None, max_uses: 0 };
            self.execute(approval).await?;
        }
        Ok(())
    }
}
