//! API keys from the admin API: namespaces, limits and deletion.

use reqwest::Client;
use serde_json::{Value, json};

use crate::harness::{TestCluster, poll_until};

#[tokio::test]
async fn each_key_has_its_own_values_and_limits_until_it_is_deleted() {
    let cluster = TestCluster::start(&[]);
    let leader = cluster.wait_for_leader().await;
    let follower = cluster.find_follower().await;
    let admin = async |route: &str, body: Value| {
        cluster.post_api(leader, &format!("admin/{route}"), &body).await
    };
    let mut keys = Vec::new();
    for name in ["a", "b"] {
        let created: Value =
            admin("api/create", json!({ "key_name": name })).await.json().await.unwrap();
        keys.push(created["key"].as_str().unwrap().to_owned());
    }
    let client = Client::builder().no_proxy().build().unwrap();
    let get = async |node, key: &str| {
        client
            .get(cluster.api_url(node, "get?key=k"))
            .bearer_auth(key)
            .send()
            .await
            .unwrap()
            .status()
            .as_u16()
    };
    let set = client.post(cluster.api_url(leader, "set")).bearer_auth(&keys[0]);
    assert_eq!(set.body(r#"{"key":"k","value":"v"}"#).send().await.unwrap().status(), 200);
    assert_eq!([get(leader, &keys[0]).await, get(leader, &keys[1]).await], [200, 404]);
    assert_eq!(cluster.get_api(leader, "get?key=k").await.status(), 404);

    let limits = |key: &str, rate: u32| json!({ "api_key": key, "limits": { "rate_per_second_data_limit": rate } });
    admin("limits/set", limits(&keys[0], 1_000_000)).await;
    admin("limits/set", limits(&keys[1], 1)).await;
    poll_until("a refusal", async || get(leader, &keys[1]).await == 429).await;
    for _ in 0..100 {
        assert_eq!(get(leader, &keys[0]).await, 200);
    }
    let create = client.post(cluster.api_url(leader, "admin/api/create")).bearer_auth(&keys[0]);
    assert!(create.body(r#"{"key_name":"c"}"#).send().await.unwrap().status().is_client_error());

    for status in [200, 404] {
        assert_eq!(admin("api/delete", json!({ "key": keys[0] })).await.status(), status);
    }
    poll_until("the follower's refusal", async || get(follower, &keys[0]).await == 401).await;
}
