use custos_wire::{
    ProtoField,
    v1::{
        AddKeyRequest, AddKeyResponse, ApproveChangeRequest, ApproveChangeResponse,
        GetChangeRequest, GetChangeResponse, GetKeyRequest, GetKeyResponse,
        GetSigningContextRequest, GetSigningContextResponse, ListChangesRequest,
        ListChangesResponse, ListKeysRequest, ListKeysResponse, RecoverKeyRequest,
        RecoverKeyResponse, RejectChangeRequest, RejectChangeResponse, RevokeKeyRequest,
        RevokeKeyResponse, RotateKekRequest, RotateKekResponse,
        approval_service_server::ApprovalService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply};

#[tonic::async_trait]
impl ApprovalService for Api {
    async fn get_signing_context(
        &self,
        _: Request<GetSigningContextRequest>,
    ) -> Reply<GetSigningContextResponse> {
        Ok(Response::new(self.gateway.signing_context().await?.to_proto()))
    }

    async fn get_key(&self, request: Request<GetKeyRequest>) -> Reply<GetKeyResponse> {
        self.get(request).await
    }

    async fn list_keys(&self, request: Request<ListKeysRequest>) -> Reply<ListKeysResponse> {
        self.list(request).await
    }

    async fn add_key(&self, request: Request<AddKeyRequest>) -> Reply<AddKeyResponse> {
        self.execute(request).await
    }

    async fn revoke_key(&self, request: Request<RevokeKeyRequest>) -> Reply<RevokeKeyResponse> {
        self.execute(request).await
    }

    async fn recover_key(&self, request: Request<RecoverKeyRequest>) -> Reply<RecoverKeyResponse> {
        self.execute(request).await
    }

    async fn rotate_kek(&self, request: Request<RotateKekRequest>) -> Reply<RotateKekResponse> {
        self.execute(request).await
    }

    async fn get_change(&self, request: Request<GetChangeRequest>) -> Reply<GetChangeResponse> {
        self.get(request).await
    }

    async fn list_changes(
        &self,
        request: Request<ListChangesRequest>,
    ) -> Reply<ListChangesResponse> {
        self.list(request).await
    }

    async fn approve_change(
        &self,
        request: Request<ApproveChangeRequest>,
    ) -> Reply<ApproveChangeResponse> {
        self.execute(request).await
    }

    async fn reject_change(
        &self,
        request: Request<RejectChangeRequest>,
    ) -> Reply<RejectChangeResponse> {
        self.execute(request).await
    }
}
