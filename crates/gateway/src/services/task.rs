use custos_core::tasks::WorkList;
use custos_ledger::tasks::ListTasks;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{ListTasksRequest, ListTasksResponse, task_service_server::TaskService},
};
use tonic::{Request, Response};

use super::{Api, Reply, page_items, page_position, page_token, parse};

#[tonic::async_trait]
impl TaskService for Api {
    async fn list_tasks(&self, request: Request<ListTasksRequest>) -> Reply<ListTasksResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let list: WorkList = parse("list", request.list)?;
        let selection = (list, &request.org_unit);
        let query = ListTasks {
            org_unit: request.org_unit.clone(),
            after: page_position(&selection, &request.page_token)?,
            limit: page_items(request.page_size),
            ..ListTasks::new(list, self.gateway.checked_cluster_time().await?)
        };
        let page = self.gateway.tasks(&reader, query).await?;
        let next_page_token = page_token(&selection, page.next);
        Ok(Response::new(ListTasksResponse { tasks: page.tasks.to_proto(), next_page_token }))
    }
}
