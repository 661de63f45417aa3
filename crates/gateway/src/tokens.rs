//! Creates the secrets of links and sessions, and asks the ledger what they permit (ADR 22).

use std::net::IpAddr;

use custos_core::{
    Actor, LogIndex, Rejection, RejectionCode, Rule, TokenId,
    records::{Record, RecordKind, RecordName},
};
use custos_ledger::{
    Command, Outcome,
    maintenance::PROTOCOL_3,
    sign_on::{GetSignOn, SignOnState},
    tokens::{
        CreateLink, CreateSignInLink, EndSignOn, GetToken, LinkTarget, OpenLink, SESSION_KEY_BYTES,
        SignIn, SignOn, TokenAccess, TokenKind, Visitor, id_of, public_key_info,
    },
};
use custos_ports::LedgerError;
use custos_verify::approval;
use custos_wire::statement::Statement;
use data_encoding::BASE64URL_NOPAD;
use sha2::{Digest, Sha256};

use crate::{Gateway, GatewayError};

/// Validity of a sign-in link of the API.
pub(crate) const SIGN_IN_SECONDS: u32 = 600;
const SECRET_BYTES: usize = 18;
/// Crockford's Base32, which has no letters that look like digits.
const CODE_ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
/// 50 bits.
const CODE_CHARS: usize = 10;

/// A link for playback with its secrets, which cannot be read again.
pub struct NewLink {
    /// The part of the URL that is a secret.
    pub secret: String,
    /// The page for an external party, or else the content.
    pub url: String,
    /// Present for an external party.
    pub code: Option<String>,
}

/// The code that a request has for a link.
pub struct CodeEntry<'a> {
    /// As it was typed.
    pub code: &'a str,
    /// Of the client.
    pub address: IpAddr,
    /// Decides whether the request is a new view.
    pub sender: CodeSender<'a>,
}

/// How a code was sent. The text tells one visitor from another.
#[derive(Clone, Copy)]
pub enum CodeSender<'a> {
    /// A person has typed it, and the browser gets this pass.
    Form(&'a str),
    /// A browser with its pass. That continues a view, and never starts one.
    Browser(&'a str),
    /// A program with this name, which repeats the code in each request.
    Player(&'a str),
    /// Such a program asks for the whole file, which is a view each time.
    Download(&'a str),
}

impl CodeEntry<'_> {
    fn visitor(&self, secret: &str) -> Visitor {
        let address = self.address.to_canonical().to_string();
        let id = id_of(&match self.sender {
            CodeSender::Form(pass) | CodeSender::Browser(pass) => format!("{secret} pass {pass}"),
            CodeSender::Player(name) | CodeSender::Download(name) => {
                format!("{secret} {address} {name}")
            }
        });
        Visitor { id, address, starts_over: matches!(self.sender, CodeSender::Download(_)) }
    }
}

impl Gateway {
    /// Returns the URL of a new link that signs one browser in.
    ///
    /// # Errors
    /// If the gateway has no console, or the actor is not a person.
    pub async fn create_sign_in_link(
        &self,
        actor: &Actor,
        valid_seconds: u32,
    ) -> Result<String, GatewayError> {
        let (console, secret) = (self.console_url()?, self.new_secret());
        self.submit(actor, CreateSignInLink { id: id_of(&secret), valid_seconds }.into()).await?;
        // Browsers do not send the fragment, so proxies and previews of links cannot use it up.
        Ok(format!("{console}/sign-in#{secret}"))
    }

    /// Replaces a sign-in link with a session that is bound to `key`. Returns its secret.
    ///
    /// # Errors
    /// If the link is not valid.
    pub async fn sign_in(
        &self,
        link: &str,
        key: [u8; SESSION_KEY_BYTES],
    ) -> Result<String, GatewayError> {
        let (token, secret) = (self.token(link).await?.token, self.new_secret());
        let command = SignIn { link: token.id, session: id_of(&secret), key };
        self.submit(&token.owner, command.into()).await?;
        Ok(secret)
    }

    /// Returns what the ledger knows about single sign-on.
    ///
    /// # Errors
    /// If it does not respond.
    pub async fn sign_on_state(&self) -> Result<SignOnState, GatewayError> {
        Ok(*self.read(GetSignOn).await?)
    }

    /// Starts a session with an ID token that is bound to `key`. Returns its secret.
    ///
    /// # Errors
    /// If the token is not valid, or the person may not sign in with it.
    pub async fn sign_on(
        &self,
        id_token: String,
        key: [u8; SESSION_KEY_BYTES],
    ) -> Result<String, GatewayError> {
        let state = self.sign_on_state().await?;
        let claims = state.verify(&id_token, self.now())?;
        let name = claims.person(&key)?.to_owned();
        let found = self.read(RecordName { kind: RecordKind::Person, id: name.clone() }).await?;
        let Some(Record::Person(person)) = found.map(|it| it.record) else {
            let (code, reason) =
                (RejectionCode::ActorNotRegistered, format!("{name} is not a registered person"));
            return Err(Rejection::new(code, Rule::R26, "actor", reason).into());
        };
        let fingerprint = Sha256::digest(public_key_info(&key)).into();
        let (actor, secret) = (Actor { name, role: person.role, fingerprint }, self.new_secret());
        let command = SignOn { id_token, session: id_of(&secret), key };
        let mut submitted = self.submit(&actor, command.into()).await;
        if let Err(GatewayError::Ledger(LedgerError::Rejected(rejection))) = &mut submitted {
            claims.explain(actor.role, rejection);
        }
        submitted.map(|_| secret)
    }

    /// Ends all sessions of the person that a logout token names.
    ///
    /// # Errors
    /// If the token is not valid.
    pub async fn end_sign_on(&self, logout_token: String) -> Result<(), GatewayError> {
        // Anybody can call this, and must not cause a command.
        self.sign_on_state().await?.verify(&logout_token, self.now())?.check_logout()?;
        self.submit(&Actor::system(), EndSignOn { logout_token }.into()).await.map(drop)
    }

    /// Creates a link for playback. It gets a code if its grant is for an external party, and the
    /// purpose of the grant if it has none.
    ///
    /// # Errors
    /// If the gateway has no console, or the ledger rejects the view.
    pub async fn create_link(
        &self,
        actor: &Actor,
        mut target: LinkTarget,
        valid_seconds: u32,
    ) -> Result<NewLink, GatewayError> {
        let (console, secret) = (self.console_url()?, self.new_secret());
        let mut code = None;
        if let Some(id) = target.grant.clone()
            && let Some(found) = self.read(RecordName { kind: RecordKind::Grant, id }).await?
            && let Record::Grant(grant) = found.record
        {
            code =
                grant.external_party.filter(|_| target.session.is_none()).map(|_| self.new_code());
            if target.purpose.is_empty() {
                target.purpose = grant.purpose;
            }
        }
        target.code = code.as_deref().map(|code| code_id(&secret, code));
        self.submit(actor, CreateLink { id: id_of(&secret), target, valid_seconds }.into()).await?;
        let url = match code {
            Some(_) => format!("{console}/share/{secret}"),
            None => format!("{console}/links/{secret}/content"),
        };
        Ok(NewLink { secret, url, code })
    }

    /// Returns what a secret permits now. The caller must check the session that a link needs.
    ///
    /// # Errors
    /// If it is not valid, or its owner has lost the access.
    pub async fn token(&self, secret: &str) -> Result<TokenAccess, GatewayError> {
        // A longer text is no secret either.
        let query = |now| GetToken { secret: secret.chars().take(2 * SECRET_BYTES).collect(), now };
        let now = self.checked_cluster_time().await?;
        let mut found = self.read(query(now)).await;
        if found.as_ref().is_err_and(|it| !it.kind().is_retryable()) {
            // Cluster time can just have been set back.
            self.read_clock().await?;
            if self.cluster_time() < now {
                found = self.read(query(self.cluster_time())).await;
            }
        }
        Ok(*found?)
    }

    /// As [`token`](Self::token), and checks the code of a link. The correct code of each new visitor
    /// enters a view in the custody log, and each wrong one a rejection.
    ///
    /// # Errors
    /// Also if the code is missing or wrong, or the grant has no use left for a new view.
    pub async fn link(
        &self,
        secret: &str,
        entry: Option<CodeEntry<'_>>,
    ) -> Result<TokenAccess, GatewayError> {
        let access = self.token(secret).await?;
        let TokenKind::Link(link) = &access.token.kind else {
            let (code, reason) = (RejectionCode::TokenInvalid, "is not a link for playback");
            return Err(Rejection::new(code, Rule::R26, "link", reason).into());
        };
        let Some(expected) = link.target.code else { return Ok(access) };
        let entry = entry.ok_or_else(code_required)?;
        let code = code_id(secret, entry.code);
        let visitor = (self.protocol().await? >= PROTOCOL_3).then(|| entry.visitor(secret));
        let is_admitted = visitor.as_ref().is_none_or(|it| link.admits(it, self.cluster_time()));
        if code == expected && access.view.is_some() && is_admitted {
            return Ok(access);
        }
        let has_ended = code == expected && matches!(entry.sender, CodeSender::Browser(_));
        if has_ended || link.last_wrong_code == Some(code) {
            return Err(code_required());
        }
        let command = OpenLink { link: access.token.id, code, visitor };
        self.submit(&access.token.owner, command.into()).await?;
        let access = self.token(secret).await?;
        if code == expected { Ok(access) } else { Err(code_required()) }
    }

    /// Executes a command on tokens. Returns its entry in the custody log, if it has one.
    ///
    /// # Errors
    /// If the ledger rejects it or does not respond.
    pub async fn change_token(
        &self,
        actor: &Actor,
        command: impl Into<Command>,
    ) -> Result<Option<LogIndex>, GatewayError> {
        Ok(match self.submit(actor, command.into()).await? {
            Outcome::RecordsChanged { log_index, .. } => Some(log_index),
            _ => None,
        })
    }

    /// Returns the text that the browser with this key must sign for a statement.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn signing_input(
        &self,
        key: &[u8; SESSION_KEY_BYTES],
        statement: &Statement,
    ) -> Result<String, GatewayError> {
        let (context, nonce) = (self.signing_context().await?, self.inner.deps.entropy.array());
        let context = (&*context.audience, context.time.as_millis());
        Ok(approval::signing_input(("ES256", &public_key_info(key)), context, nonce, statement))
    }

    fn console_url(&self) -> Result<&str, GatewayError> {
        self.inner.options.console_url.as_deref().ok_or_else(|| {
            let reason = "is not configured on this gateway; add the table [console] to its file";
            Rejection::new(RejectionCode::InvalidState, Rule::R24, "console", reason).into()
        })
    }

    /// Returns a random secret for a session or a link.
    #[must_use]
    pub fn new_secret(&self) -> String {
        BASE64URL_NOPAD.encode(&self.inner.deps.entropy.array::<SECRET_BYTES>())
    }

    fn new_code(&self) -> String {
        let random = self.inner.deps.entropy.array::<CODE_CHARS>();
        let mut code: String =
            random.iter().map(|it| char::from(CODE_ALPHABET[usize::from(it % 32)])).collect();
        code.insert(CODE_CHARS / 2, '-');
        code
    }
}

/// Hashes a code with the secret of its link, so that the ledger cannot guess it. Forgives the
/// mistakes of dictation.
fn code_id(secret: &str, code: &str) -> TokenId {
    let canonical = |c: char| match c.to_ascii_uppercase() {
        'O' => '0',
        'I' | 'L' => '1',
        c => c,
    };
    let code = custos_core::text::narrow(code);
    let code: String = code.chars().filter(char::is_ascii_alphanumeric).map(canonical).collect();
    id_of(&format!("{secret} {code}"))
}

pub(crate) fn code_required() -> GatewayError {
    Rejection::new(RejectionCode::CodeRequired, Rule::R27, "code", "is missing or wrong").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_can_be_typed_as_it_was_heard() {
        assert_eq!(code_id("s", "01ABC-1XYZ0"), code_id("s", " oiabc lxyzO"));
        assert_eq!(code_id("s", "01ABC-1XYZ0"), code_id("s", "０１ａｂｃ－１ＸＹＺ０"));
        assert_ne!(code_id("s", "01ABC-1XYZ0"), code_id("t", "01ABC-1XYZ0"));
    }
}
