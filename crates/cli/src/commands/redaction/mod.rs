//! The commands of `custos redaction` that need a server.

mod mask_file;
mod printing;
mod written_mask;

use std::time::Instant;

use custos_core::{
    EvidenceId,
    derived::{Job, JobState},
    records::ApproveGrant,
    redaction::{
        Draft, FaceTrack, Mask, MaskKind, Redaction, RedactionDetails, RedactionState,
        RedactionStep,
    },
};
use custos_gateway_client::ClientError;
use custos_wire::v1::GetGrantRequest;
use futures::stream;
use tokio::time::sleep;

use super::{Session, derived};
use crate::{
    args::{MaskedPeople, OnlineRedactionCommand as Command, RedactionPart},
    error::{CliError, Result},
    table::joined,
};

/// At 25 frames per second.
const FRAME_MS: u64 = 40;
const SYLLABLE_MS: u64 = 100;
/// A warning names at most this many masks.
const NAMED_MAX: usize = 10;

pub(super) async fn run(session: &Session<'_>, command: Command) -> Result<()> {
    let details = match command {
        Command::Start { evidence_id, part } => start(session, evidence_id, part).await?,
        Command::Propose { id, part, retry, people } => {
            return propose(session, &id, part, retry, &people).await;
        }
        Command::Set { redaction, file, label } => {
            let (masks, found) = (mask_file::read(&file)?, find(session, &redaction.id).await?);
            warn_of_short_masks(session, &masks);
            let label = label.or(found.draft.label.clone()).filter(|it| !it.is_empty());
            let (draft, revision) = (Draft { label, masks }, Some(found.redaction.revision));
            advance(session, &found, RedactionStep::Save { draft, revision }).await?
        }
        Command::Masks(it) => {
            return printing::masks(session, &find(session, &it.id).await?.draft.masks, "no masks");
        }
        Command::Render { redaction, wait, unmasked } => {
            let found = find(session, &redaction.id).await?;
            if found.may_edit && found.plan().masks.is_empty() && !unmasked {
                let advice = "save masks with `custos redaction set`, or add --unmasked";
                return invalid_id(format!("{} hides nothing; {advice}", found.redaction.id));
            }
            warn_of_short_masks(session, &found.draft.masks);
            let found = note_unmasked_faces(session, found).await?;
            let revision = Some(found.redaction.revision);
            let started = advance(session, &found, RedactionStep::Render { revision }).await?;
            if wait {
                finish(session, started, |it| &it.rendering, "has failed").await?
            } else {
                started
            }
        }
        Command::Submit { redaction, grant } => {
            let found = find(session, &redaction.id).await?;
            if grant.is_none() && found.redaction.grant.is_none() {
                let reason = "is required; first enter the application with `custos grant apply`";
                return Err(CliError::Argument { argument: "--grant", reason: reason.to_owned() });
            }
            advance(session, &found, RedactionStep::Submit { grant, revision: None }).await?
        }
        Command::Release(it) => release(session, &it.redaction.id, it.reason).await?,
        Command::Return(it) => {
            let found = find(session, &it.redaction.id).await?;
            advance(session, &found, RedactionStep::Return { reason: it.reason }).await?
        }
        Command::Cancel(it) => {
            let found = find(session, &it.redaction.id).await?;
            advance(session, &found, RedactionStep::Cancel { reason: it.reason }).await?
        }
        Command::Show(it) => return printing::details(session, &find(session, &it.id).await?),
        Command::Ls { evidence_id } => return list(session, evidence_id).await,
    };
    printing::summary(session, &details)
}

/// Their times were probably meant as seconds.
fn warn_of_short_masks(session: &Session<'_>, masks: &[Mask]) {
    let short = Vec::from_iter(masks.iter().filter(|it| !it.off).filter_map(|mask| {
        let end = mask.end_ms?;
        let length = end.saturating_sub(mask.start_ms);
        let is_short = match mask.kind {
            MaskKind::Mute => length < SYLLABLE_MS,
            // A photo is at time 0.
            _ => length < FRAME_MS && end > 0,
        };
        is_short.then(|| format!("{} ({length} ms)", mask.id))
    }));
    if !short.is_empty() {
        let names = joined(short.iter().take(NAMED_MAX), ", ");
        let more = if short.len() > NAMED_MAX { ", and others" } else { "" };
        session.console.warn(&format!(
            "these masks are shorter than a frame or a syllable: {names}{more}; start_ms and end_ms are milliseconds"
        ));
    }
}

fn invalid_id<T>(reason: String) -> Result<T> {
    Err(CliError::Argument { argument: "ID", reason })
}

fn tidy(id: &str) -> &str {
    id.trim_matches(|it: char| it.is_whitespace() || it == '\u{feff}')
}

/// Returns the IDs of the open redactions, if `id` is that of evidence.
async fn open_ones(session: &Session<'_>, id: &str) -> Result<Vec<String>> {
    let Ok(evidence) = tidy(id).parse() else { return Ok(Vec::new()) };
    let all = session.client.redactions(Some(evidence), None).await?.redactions;
    Ok(all.into_iter().filter(|it| it.state.is_open()).map(|it| it.id).collect())
}

async fn find(session: &Session<'_>, id: &str) -> Result<RedactionDetails> {
    match &open_ones(session, id).await?[..] {
        [] => Ok(session.client.redaction(tidy(id)).await?),
        [only] => Ok(session.client.redaction(only).await?),
        several => invalid_id(format!("has the redactions {}; name one", joined(several, ", "))),
    }
}

async fn start(
    session: &Session<'_>,
    evidence: EvidenceId,
    RedactionPart { clip, grant }: RedactionPart,
) -> Result<RedactionDetails> {
    let (start_ms, end_ms) = clip.map_or((0, None), |it| (it.start_ms, Some(it.end_ms)));
    session.console.set_consequence("it may have started; see `custos redaction ls`");
    Ok(session.client.start_redaction(evidence, start_ms, end_ms, grant).await?)
}

async fn advance(
    session: &Session<'_>,
    found: &RedactionDetails,
    step: RedactionStep,
) -> Result<RedactionDetails> {
    session.console.set_consequence("`custos redaction show` has its state");
    Ok(session.client.advance_redaction(&found.redaction.id, &step).await?)
}

async fn propose(
    session: &Session<'_>,
    id: &str,
    part: RedactionPart,
    retry: bool,
    people: &MaskedPeople,
) -> Result<()> {
    let has_part = part.clip.is_some() || part.grant.is_some();
    let is_new = has_part || open_ones(session, id).await?.is_empty();
    let mut found = match tidy(id).parse() {
        Ok(evidence) if is_new => start(session, evidence, part).await?,
        _ if has_part => {
            return invalid_id("must be an evidence ID with --clip or --grant".to_owned());
        }
        _ => find(session, id).await?,
    };
    if retry {
        found = advance(session, &found, RedactionStep::Detect).await?;
    }
    if found.redaction.detection.is_none() && found.redaction.state.is_editable() {
        return printing::masks(session, &[], "the item has no picture");
    }
    let RedactionDetails { redaction: Redaction { id, .. }, reasons, .. } =
        finish(session, found, |it| &it.detection, derived::NEEDS_RETRY).await?;
    let tracks = session.client.redaction_proposals(&id).await?.tracks;
    if people.everybody && tracks.iter().all(is_face) {
        session.console.warn(
            "no whole person is proposed: none was found, there are too many, or the worker lacks their detector",
        );
    }
    let mut masks = chosen(tracks, people)?;
    for mask in masks.iter_mut().filter(|it| !reasons.contains(&it.reason)) {
        mask.reason = reasons.first().copied().unwrap_or(mask.reason);
    }
    printing::masks(session, &masks, "no faces were found")?;
    session.note(&format!(
        "the detector can miss faces; to use these masks, save them with --json, and run `custos redaction set {id} FILE`"
    ));
    Ok(())
}

/// The other tracks are whole persons.
fn is_face(track: &FaceTrack) -> bool {
    track.mask.kind == MaskKind::Face
}

fn chosen(mut tracks: Vec<FaceTrack>, people: &MaskedPeople) -> Result<Vec<Mask>> {
    let MaskedPeople { everybody, except } = people;
    tracks.retain(|it| *everybody || is_face(it));
    if let Some(id) = except.iter().find(|id| tracks.iter().all(|it| it.mask.id != **id)) {
        let reason = format!("names {id:?}, which is not proposed; leave it out to list the masks");
        return Err(CliError::Argument { argument: "--except", reason });
    }
    Ok(tracks.into_iter().map(|it| Mask { off: except.contains(&it.mask.id), ..it.mask }).collect())
}

/// Adds the proposed faces that the draft lacks as switched off, so that the second person sees them.
/// The same goes for whole persons, if the draft has any.
async fn note_unmasked_faces(
    session: &Session<'_>,
    found: RedactionDetails,
) -> Result<RedactionDetails> {
    let Redaction { id, state, revision, detection, proposals, .. } = &found.redaction;
    if *state != RedactionState::Draft || !found.may_edit || detection.is_none() {
        return Ok(found);
    }
    if proposals.is_none() {
        session.console.warn("the search for faces is not done, so only your own masks hide any");
        return Ok(found);
    }
    let mut tracks = session.client.redaction_proposals(id).await?.tracks;
    let is_saved = |track: &FaceTrack| found.draft.masks.iter().any(|it| it.id == track.mask.id);
    let has_persons = tracks.iter().any(|it| !is_face(it) && is_saved(it));
    tracks.retain(|it| !is_saved(it) && (has_persons || is_face(it)));
    if tracks.is_empty() {
        return Ok(found);
    }
    let names = joined(tracks.iter().map(|it| &it.mask.id), ", ");
    session.console.warn(&format!(
        "these detected people stay visible, unless another mask covers them: {names}"
    ));
    let mut draft = found.draft.clone();
    draft.masks.extend(tracks.into_iter().map(|it| Mask { off: true, ..it.mask }));
    advance(session, &found, RedactionStep::Save { draft, revision: Some(*revision) }).await
}

/// Waits until a job of a redaction is done.
async fn finish(
    session: &Session<'_>,
    mut found: RedactionDetails,
    job_of: fn(&Redaction) -> &Option<Job>,
    if_failed: &str,
) -> Result<RedactionDetails> {
    session.console.set_consequence("the job continues; `custos redaction show` has its state");
    let started = Instant::now();
    loop {
        match job_of(&found.redaction) {
            Some(job) if job.state == JobState::Done => return Ok(found),
            Some(job) => derived::check(job, started.elapsed(), if_failed)?,
            None => return invalid_id(format!("{} was changed or has ended", found.redaction.id)),
        }
        sleep(derived::POLL_INTERVAL).await;
        found = session.client.redaction(&found.redaction.id).await?;
    }
}

async fn release(session: &Session<'_>, id: &str, reason: String) -> Result<RedactionDetails> {
    let Redaction { id, grant, state, .. } = find(session, id).await?.redaction;
    // The application of a cancelled redaction can still be for the original.
    let Some(grant) = grant.filter(|_| state == RedactionState::Submitted) else {
        return invalid_id(format!(
            "{id} has the state {state}; only a submitted copy can be released"
        ));
    };
    let revision = session.client.get::<GetGrantRequest>(&grant).await?;
    session.console.set_consequence("`custos redaction show` has its state");
    let approval = ApproveGrant { grant, reason, valid_until: None, max_uses: 0 };
    session.client.execute_on(&revision, approval).await?;
    Ok(session.client.redaction(&id).await?)
}

async fn list(session: &Session<'_>, evidence: Option<EvidenceId>) -> Result<()> {
    let pages = stream::try_unfold(Some(None), |next| async move {
        let Some(after) = next else { return Ok::<_, ClientError>(None) };
        let page = session.client.redactions(evidence, after).await?;
        Ok(Some((page.redactions, page.next.map(Some))))
    });
    session.list(pages, None, "no redactions", printing::row, |it| it).await.map(drop)
}
