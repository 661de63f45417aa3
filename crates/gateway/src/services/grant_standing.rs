use custos_core::limits::PAGE_ITEMS_MAX;
use custos_ledger::standing::Standing;
use custos_remote::actor_of;
use custos_wire::{
    WireError,
    v1::{
        GetGrantObstaclesRequest, GetGrantObstaclesResponse, GrantObstacle,
        grant_standing_service_server::GrantStandingService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply};

fn obstacle_of(standing: Standing) -> Option<GrantObstacle> {
    standing.obstacle.map(|it| GrantObstacle {
        grant: standing.grant.id,
        cause: it.name().to_owned(),
        description: it.description().to_owned(),
        is_void: it.is_void(),
        is_partial: standing.is_partial,
    })
}

#[tonic::async_trait]
impl GrantStandingService for Api {
    async fn get_grant_obstacles(
        &self,
        request: Request<GetGrantObstaclesRequest>,
    ) -> Reply<GetGrantObstaclesResponse> {
        let (reader, ids) = (actor_of(&request)?, request.into_inner().grants);
        if ids.len() > PAGE_ITEMS_MAX {
            let reason = format!("has {} IDs; must have at most {PAGE_ITEMS_MAX}", ids.len());
            return Err(WireError::invalid("grants", reason).into());
        }
        let standings = self.gateway.standings_of(&reader, &ids).await?;
        let obstacles = standings.into_iter().filter_map(obstacle_of).collect();
        Ok(Response::new(GetGrantObstaclesResponse { obstacles }))
    }
}
