//! Decides when recovered runs that the user has not saved are deleted.

use serde::Deserialize;

use super::card::LibraryCard;

/// When a run will be deleted, from a stored card of any version. Empty if the card has no such
/// time or is damaged, so that its run is kept.
pub fn parse_card_expiry(json: &str) -> String {
    #[derive(Deserialize)]
    struct CardExpiry {
        #[serde(default)]
        until: String,
    }
    fwit_plan::json::parse_object::<CardExpiry>(json.as_bytes())
        .map(|c| c.until)
        .unwrap_or_default()
}

/// IDs of unsaved recovered runs that have expired at `now` (RFC 3339, UTC).
pub fn expired_run_ids(cards: &[LibraryCard], now: &str) -> Vec<String> {
    // Times in this format sort like their texts.
    let is_expired = |card: &&LibraryCard| expiry_of(card).is_some_and(|expiry| expiry <= now);
    cards.iter().filter(is_expired).map(|c| c.id.clone()).collect()
}

/// The recovered run that is deleted first if there is no space left.
pub fn next_card_to_evict(cards: &[LibraryCard]) -> Option<&LibraryCard> {
    let recovered = cards.iter().filter(|card| expiry_of(card).is_some());
    recovered.min_by(|a, b| (&a.expires_at, &a.id).cmp(&(&b.expires_at, &b.id)))
}

/// The stored format has an empty text for a run that never expires.
fn expiry_of(card: &LibraryCard) -> Option<&str> {
    (!card.expires_at.is_empty()).then_some(card.expires_at.as_str())
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn recovered_runs_expire_and_are_evicted_oldest_first() {
        let card = |id: &str, until: &str| LibraryCard {
            expires_at: until.into(),
            ..LibraryCard::from_run(&sample_run_view(id, 1.0), 12)
        };
        let cards = [
            card("kept", ""),
            card("later", "2026-12-30T00:00:00Z"),
            card("over", "2026-12-01T00:00:00Z"),
        ];
        assert_eq!(expired_run_ids(&cards, "2026-12-02T00:00:00Z"), ["over"]);
        assert_eq!(expired_run_ids(&cards, "2026-11-02T00:00:00Z"), Vec::<String>::new());
        assert_eq!(next_card_to_evict(&cards).unwrap().id, "over");
        assert!(next_card_to_evict(&cards[..1]).is_none());
        assert_eq!(
            LibraryCard::from_json(&cards[1].to_json()).unwrap().expires_at,
            cards[1].expires_at
        );
    }
}
