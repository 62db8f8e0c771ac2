//! Limits the requests in flight. A permit allows one request in flight on an address. Permits are
//! granted first come, first served. So requests wait here, where the wait can be measured, and not
//! inside the browser.
//!
//! There is a limit per address, and one for all addresses together. A free permit goes to the
//! request that has waited longest, among those whose address is below its limit. Permits and queue
//! entries are released on drop.
//!
//! The populations that use an address divide its limit, so that a slow one can't delay another.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use fwit_plan::plan::Population;

/// The requests that have one share of an address's limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PermitGroup {
    /// That of a flow with its own load.
    flow: Option<usize>,
    /// The most permits that it can use at a time.
    demand: u32,
}

impl PermitGroup {
    /// It has no share, and may use any free permit.
    pub const UNMEASURED: PermitGroup = PermitGroup { flow: None, demand: 0 };

    pub fn of(population: &Population) -> PermitGroup {
        let is_fixed = population.flow.is_some() && !population.model.is_open();
        let demand = if is_fixed { population.clients.len() as u32 } else { u32::MAX };
        PermitGroup { flow: population.flow, demand }
    }
}

/// The connection permits of all addresses.
#[derive(Clone, Debug)]
pub struct PermitPool {
    inner: Rc<RefCell<PermitPoolState>>,
}

#[derive(Debug)]
struct PermitPoolState {
    addresses: Vec<AddressQueue>,
    in_use: u32,
    total: u32,
    next_ticket: u64,
    /// Number of waiting requests, on all addresses.
    waiting: usize,
    /// New requests no longer get permits.
    closed: bool,
}

/// The kind of request that needs a permit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PermitPurpose {
    /// A status request. Other requests may depend on it, so it goes first, even before those of
    /// other addresses.
    Status,
    /// A further hop of a request that was already issued.
    NextHop,
    /// A new request.
    NewRequest,
}

#[derive(Debug)]
struct AddressQueue {
    limit: u32,
    in_use: u32,
    /// The highest number of permits that were in use at a time.
    peak_in_use: u32,
    /// Status requests, the newest one first.
    urgent: VecDeque<QueuedRequest>,
    /// In the order of their first requests, after [`PermitGroup::UNMEASURED`].
    groups: Vec<GroupQueue>,
}

#[derive(Debug)]
struct GroupQueue {
    group: PermitGroup,
    share: u32,
    in_use: u32,
    /// In ascending order of tickets.
    queue: VecDeque<QueuedRequest>,
}

/// The indices of an address, and of one of its groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct QueueIndex {
    address: usize,
    group: usize,
}

#[derive(Debug)]
struct QueuedRequest {
    ticket: u64,
    purpose: PermitPurpose,
    state: Rc<RefCell<WaiterState>>,
}

#[derive(Debug, Default)]
struct WaiterState {
    granted: bool,
    /// It gets no permit, because the pool was closed.
    rejected: bool,
    waker: Option<Waker>,
}

impl PermitPool {
    /// Addresses with these limits, and a limit for all of them together.
    pub(crate) fn new(limits: &[u32], total: u32) -> PermitPool {
        let addresses = limits.iter().map(|limit| AddressQueue::new(*limit)).collect();
        PermitPool {
            inner: Rc::new(RefCell::new(PermitPoolState {
                addresses,
                in_use: 0,
                total: total.max(1),
                next_ticket: 0,
                waiting: 0,
                closed: false,
            })),
        }
    }

    /// Adds an address, and returns its index.
    pub(crate) fn add_address(&self, limit: u32) -> usize {
        let mut inner = self.inner.borrow_mut();
        inner.addresses.push(AddressQueue::new(limit));
        inner.addresses.len() - 1
    }

    /// Changes an address's limit, when its HTTP version is known. Requests in flight are not
    /// affected.
    pub(crate) fn set_address_limit(&self, address: usize, limit: u32) {
        let mut inner = self.inner.borrow_mut();
        if let Some(address) = inner.addresses.get_mut(address) {
            address.limit = limit.max(1);
            address.divide_limit();
        }
        inner.grant_permits_to_waiters();
    }

    pub fn address_limit(&self, address: usize) -> u32 {
        self.inner.borrow().addresses.get(address).map_or(0, |l| l.limit)
    }

    /// Waits for a permit of an address, ahead of all other requests. For status requests, on which
    /// other requests may depend.
    pub(crate) fn acquire_with_priority(&self, address: usize) -> PermitFuture {
        self.enqueue(address, PermitGroup::UNMEASURED, PermitPurpose::Status)
    }

    /// Waits for a permit of an address, for a further hop of a request that was already issued.
    pub(crate) fn acquire_for_next_hop(&self, address: usize, group: PermitGroup) -> PermitFuture {
        self.enqueue(address, group, PermitPurpose::NextHop)
    }

    /// Waits for a permit of an address, for a new request. If the address does not exist, it waits
    /// forever.
    pub(super) fn acquire(&self, address: usize, group: PermitGroup) -> PermitFuture {
        self.enqueue(address, group, PermitPurpose::NewRequest)
    }

    /// Stops granting permits to new requests. Those that are waiting get `None` immediately.
    pub(crate) fn close_to_new_requests(&self) {
        let mut inner = self.inner.borrow_mut();
        inner.closed = true;
        let mut rejected = 0;
        for group in inner.addresses.iter_mut().flat_map(|address| &mut address.groups) {
            group.queue.retain(|waiting| {
                let keep = waiting.purpose != PermitPurpose::NewRequest;
                if !keep {
                    waiting.state.borrow_mut().reject_and_wake();
                    rejected += 1;
                }
                keep
            });
        }
        inner.waiting -= rejected;
        inner.grant_permits_to_waiters();
    }

    /// Whether [`PermitPool::close_to_new_requests`] was called.
    pub(crate) fn is_closed_to_new_requests(&self) -> bool {
        self.inner.borrow().closed
    }

    fn enqueue(&self, address: usize, group: PermitGroup, purpose: PermitPurpose) -> PermitFuture {
        let mut inner = self.inner.borrow_mut();
        let group = inner.addresses.get_mut(address).map_or(0, |it| it.find_or_add_group(group));
        let index = QueueIndex { address, group };
        let ticket = inner.next_ticket;
        inner.next_ticket += 1;
        let mut state = None;
        if inner.closed && purpose == PermitPurpose::NewRequest {
            let mut waiter = WaiterState::default();
            waiter.reject_and_wake();
            state = Some(Rc::new(RefCell::new(waiter)));
        } else if !inner.try_take_permit(index) {
            let waiter = Rc::new(RefCell::new(WaiterState::default()));
            if let Some(l) = inner.addresses.get_mut(address) {
                let waiting = QueuedRequest { ticket, purpose, state: waiter.clone() };
                if purpose == PermitPurpose::Status {
                    l.urgent.push_front(waiting);
                } else {
                    l.groups[group].queue.push_back(waiting);
                }
                inner.waiting += 1;
            }
            state = Some(waiter);
        }
        drop(inner);
        PermitFuture { pool: self.clone(), index, ticket, state, taken: false }
    }

    /// The sum of each address's peak number of requests in flight: the number of connections
    /// needed.
    pub fn sum_of_peak_connections(&self) -> u32 {
        self.inner.borrow().addresses.iter().map(|address| address.peak_in_use).sum()
    }

    /// Requests in flight on all addresses.
    pub(crate) fn permits_in_use(&self) -> u32 {
        self.inner.borrow().in_use
    }

    fn release_permit(&self, index: QueueIndex) {
        let mut inner = self.inner.borrow_mut();
        inner.in_use -= 1;
        if let Some(address) = inner.addresses.get_mut(index.address) {
            address.in_use -= 1;
            address.groups[index.group].in_use -= 1;
        }
        inner.grant_permits_to_waiters();
    }
}

impl AddressQueue {
    fn new(limit: u32) -> AddressQueue {
        AddressQueue {
            limit: limit.max(1),
            in_use: 0,
            peak_in_use: 0,
            urgent: VecDeque::new(),
            groups: vec![GroupQueue::new(PermitGroup::UNMEASURED)],
        }
    }

    fn find_or_add_group(&mut self, group: PermitGroup) -> usize {
        self.groups.iter().position(|known| known.group == group).unwrap_or_else(|| {
            self.groups.push(GroupQueue::new(group));
            self.divide_limit();
            self.groups.len() - 1
        })
    }

    /// The shares are equal, except that none exceeds its demand.
    fn divide_limit(&mut self) {
        let mut groups = Vec::from_iter(&mut self.groups[1..]);
        groups.sort_by_key(|it| it.group.demand);
        let mut rest = self.limit;
        for (count, queue) in (1..=groups.len() as u32).rev().zip(groups) {
            queue.share = (rest / count).min(queue.group.demand).max(1);
            rest = rest.saturating_sub(queue.share);
        }
    }

    fn take_permit(&mut self, group: usize) {
        self.in_use += 1;
        self.groups[group].in_use += 1;
        self.peak_in_use = self.peak_in_use.max(self.in_use);
    }

    /// The sort key and the group of the next waiting request for which there is a free permit.
    fn next_waiter(&self) -> Option<((bool, u64), usize)> {
        let groups = self.groups.iter().enumerate().filter(|(_, it)| it.in_use < it.share);
        let firsts =
            groups.filter_map(|(group, it)| Some(((true, it.queue.front()?.ticket), group)));
        let urgent = self.urgent.front().map(|it| ((false, it.ticket), 0));
        firsts.chain(urgent).min().filter(|_| self.in_use < self.limit)
    }
}

impl GroupQueue {
    fn new(group: PermitGroup) -> GroupQueue {
        GroupQueue { group, share: u32::MAX, in_use: 0, queue: VecDeque::new() }
    }
}

impl PermitPoolState {
    /// Takes a free permit. No request can be waiting for it, because it would have got it.
    fn try_take_permit(&mut self, index: QueueIndex) -> bool {
        let Some(address) = self.addresses.get_mut(index.address) else { return false };
        let group = &address.groups[index.group];
        let is_free = group.in_use < group.share
            && address.in_use < address.limit
            && self.in_use < self.total;
        if is_free {
            address.take_permit(index.group);
            self.in_use += 1;
        }
        is_free
    }

    /// Gives free permits to the requests that have waited longest. Wakers are called while this is
    /// borrowed, which works because a waker only schedules its task.
    fn grant_permits_to_waiters(&mut self) {
        while self.waiting > 0 && self.in_use < self.total {
            let firsts = self.addresses.iter().enumerate().filter_map(|(address, queues)| {
                queues.next_waiter().map(|(key, group)| (key, QueueIndex { address, group }))
            });
            let Some((_, index)) = firsts.min() else { return };
            let address = &mut self.addresses[index.address];
            let queue = &mut address.groups[index.group].queue;
            let Some(waiting) = address.urgent.pop_front().or_else(|| queue.pop_front()) else {
                return;
            };
            address.take_permit(index.group);
            self.in_use += 1;
            self.waiting -= 1;
            let mut waiter = waiting.state.borrow_mut();
            waiter.granted = true;
            if let Some(waker) = waiter.waker.take() {
                waker.wake();
            }
        }
    }
}

impl WaiterState {
    fn reject_and_wake(&mut self) {
        self.rejected = true;
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

/// An entry in an address's queue. Resolves to the permit, or to `None` if the pool is closed for
/// new requests.
#[derive(Debug)]
pub(crate) struct PermitFuture {
    pool: PermitPool,
    index: QueueIndex,
    ticket: u64,
    /// `None` if a permit was free immediately.
    state: Option<Rc<RefCell<WaiterState>>>,
    taken: bool,
}

impl PermitFuture {
    /// Whether it already has a permit.
    pub fn is_granted(&self) -> bool {
        self.state.as_ref().is_none_or(|waiter| waiter.borrow().granted)
    }

    fn is_rejected(&self) -> bool {
        self.state.as_ref().is_some_and(|waiter| waiter.borrow().rejected)
    }
}

impl Future for PermitFuture {
    type Output = Option<ConnectionPermit>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<ConnectionPermit>> {
        if self.is_rejected() {
            return Poll::Ready(None);
        }
        if let Some(waiter) = &self.state
            && !waiter.borrow().granted
        {
            waiter.borrow_mut().waker = Some(cx.waker().clone());
            return Poll::Pending;
        }
        self.taken = true;
        Poll::Ready(Some(ConnectionPermit { pool: self.pool.clone(), index: self.index }))
    }
}

impl Drop for PermitFuture {
    fn drop(&mut self) {
        if self.taken || self.is_rejected() {
            return;
        }
        if self.is_granted() {
            return self.pool.release_permit(self.index);
        }
        let mut inner = self.pool.inner.borrow_mut();
        let Some(address) = inner.addresses.get_mut(self.index.address) else { return };
        let queue = &mut address.groups[self.index.group].queue;
        let removed = match queue.binary_search_by_key(&self.ticket, |w| w.ticket) {
            Ok(at) => queue.remove(at),
            Err(_) => {
                let at = address.urgent.iter().position(|w| w.ticket == self.ticket);
                at.and_then(|at| address.urgent.remove(at))
            }
        };
        inner.waiting -= usize::from(removed.is_some());
    }
}

/// Allows one request in flight. Released on drop.
#[derive(Debug)]
pub struct ConnectionPermit {
    pool: PermitPool,
    index: QueueIndex,
}

impl ConnectionPermit {
    pub fn address_index(&self) -> usize {
        self.index.address
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        self.pool.release_permit(self.index);
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use proptest::prelude::*;

    use super::*;

    const SHARED: PermitGroup = PermitGroup { flow: None, demand: u32::MAX };

    fn poll_once(acquire: &mut PermitFuture) -> Option<ConnectionPermit> {
        match Pin::new(acquire).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(permit) => permit,
            Poll::Pending => None,
        }
    }

    #[test]
    fn status_request_has_priority_and_leaks_no_permit_when_cancelled() {
        let pool = PermitPool::new(&[1], 10);
        let held = poll_once(&mut pool.acquire(0, SHARED)).unwrap();
        let mut entry = pool.acquire(0, SHARED);
        let given_up = pool.acquire_with_priority(0);
        let mut status = pool.acquire_with_priority(0);
        drop(given_up);
        drop(held);
        assert!(!entry.is_granted() && poll_once(&mut status).is_some());
        assert!(poll_once(&mut entry).is_some() && pool.permits_in_use() == 0);
    }

    #[test]
    fn closed_pool_grants_next_hops_but_rejects_new_requests() {
        let pool = PermitPool::new(&[1], 10);
        let held = poll_once(&mut pool.acquire(0, SHARED)).unwrap();
        let entry = pool.acquire(0, SHARED);
        let mut onward = pool.acquire_for_next_hop(0, SHARED);
        pool.close_to_new_requests();
        assert!(entry.is_rejected() && !onward.is_granted());
        drop((entry, held));
        assert!(poll_once(&mut onward).is_some());
        assert!(pool.acquire(0, SHARED).is_rejected() && pool.permits_in_use() == 0);
    }

    #[test]
    fn granted_but_unclaimed_permit_is_released() {
        let pool = PermitPool::new(&[1], 10);
        let first = poll_once(&mut pool.acquire(0, SHARED)).unwrap();
        let second = pool.acquire(0, SHARED);
        let mut third = pool.acquire(0, SHARED);
        drop(first); // grants the second
        drop(second);
        let third = poll_once(&mut third);
        assert!(third.is_some());
        assert_eq!(pool.permits_in_use(), 1);
    }

    #[test]
    fn raising_the_limit_wakes_waiting_requests() {
        let pool = PermitPool::new(&[1], 10);
        let _first = poll_once(&mut pool.acquire(0, SHARED)).unwrap();
        let mut second = pool.acquire(0, SHARED);
        assert!(poll_once(&mut second).is_none());
        pool.set_address_limit(0, 2);
        assert!(poll_once(&mut second).is_some());
    }

    #[test]
    fn groups_have_equal_shares_up_to_their_demands() {
        for (demands, expected) in [
            (&[u32::MAX][..], &[6][..]),
            (&[u32::MAX, 2], &[4, 2]),
            (&[u32::MAX, 1, 9], &[3, 1, 2]),
            (&[9; 7], &[1, 1, 1, 1, 1, 1, 0]),
        ] {
            let pool = PermitPool::new(&[6], 10);
            let groups =
                (0..).zip(demands).map(|(flow, &demand)| PermitGroup { flow: Some(flow), demand });
            groups.clone().for_each(|group| drop(pool.acquire(0, group)));
            let requests =
                Vec::from_iter(groups.map(|group| [(); 9].map(|()| pool.acquire(0, group))));
            let granted =
                requests.iter().map(|all| all.iter().filter(|it| it.is_granted()).count());
            assert_eq!(Vec::from_iter(granted), expected);
        }
    }

    #[derive(Clone, Debug)]
    enum PoolAction {
        Acquire(usize),
        Poll(usize),
        Cancel(usize),
        Release(usize),
    }

    fn any_pool_action() -> impl Strategy<Value = PoolAction> {
        prop_oneof![
            (0..3_usize).prop_map(PoolAction::Acquire),
            any::<usize>().prop_map(PoolAction::Poll),
            any::<usize>().prop_map(PoolAction::Cancel),
            any::<usize>().prop_map(PoolAction::Release),
        ]
    }

    proptest! {
        /// With any sequence of steps, no limit is exceeded, permits of an address are granted in
        /// the order of the requests, and no request waits while there is a free permit.
        #[test]
        fn first_come_first_served_and_never_above_the_limits(
            limits in proptest::array::uniform3(1..4_u32), total in 1..6_u32, steps in proptest::collection::vec(any_pool_action(), 0..200),
        ) {
            let pool = PermitPool::new(&limits, total);
            let mut waiting: Vec<(usize, PermitFuture)> = Vec::new();
            let mut held: Vec<(usize, u64, ConnectionPermit)> = Vec::new();
            for step in steps {
                match step {
                    PoolAction::Acquire(address) => waiting.push((address, pool.acquire(address, SHARED))),
                    PoolAction::Poll(i) if !waiting.is_empty() => {
                        let i = i % waiting.len();
                        if let Some(permit) = poll_once(&mut waiting[i].1) {
                            let (address, acquire) = waiting.remove(i);
                            held.push((address, acquire.ticket, permit));
                        }
                    }
                    PoolAction::Cancel(i) if !waiting.is_empty() => drop(waiting.remove(i % waiting.len())),
                    PoolAction::Release(i) if !held.is_empty() => drop(held.remove(i % held.len())),
                    _ => {}
                }
                let inner = pool.inner.borrow();
                prop_assert!(inner.in_use <= total);
                prop_assert_eq!(inner.in_use, inner.addresses.iter().map(|l| l.in_use).sum::<u32>());
                for (address, limit) in inner.addresses.iter().zip(limits) {
                    prop_assert!(address.in_use <= limit);
                    // No request waits while there is a free permit.
                    prop_assert!(address.groups.iter().all(|it| it.queue.is_empty()) || address.in_use == limit || inner.in_use == total);
                }
                drop(inner);
                // Requests with a permit came before all requests of the address that still wait.
                for (address, acquire) in waiting.iter().filter(|(_, a)| a.is_granted()) {
                    for (other, later) in waiting.iter().filter(|(_, a)| !a.is_granted()) {
                        prop_assert!(address != other || acquire.ticket < later.ticket);
                    }
                }
            }
            drop(held);
            drop(waiting);
            prop_assert_eq!(pool.permits_in_use(), 0);
        }
    }
}
