/*
 * The basic algorithm: one test for each rule of "In Search of an Understandable Consensus Algorithm"
 * (Ongaro and Ousterhout, extended version), named after its figure or section.
 */
#include "tests/unit/paxos/raft/raft_rig.h"

static uint64_t term_of(const struct rig *rig)
{
    return rig_info(rig).generation.round;
}

/* ---- Figure 2: state, RequestVote and AppendEntries ---- */

/* One record has the term and the vote. Repeating the request does not release the vote early. */
RAFT_RULE(figure_2_vote_is_durable_before_the_reply, PROMISE_BEFORE_DURABLE)
{
    rig_start(rig, NULL);
    for (int i = 0; i < 2; i++)
        rig_receive(rig, 3, log_request(RAFT_REQUEST_VOTE, rig_generation(4, 3), ""));
    cr_assert_eq(rig->record_count, 1);
    cr_assert(base_generation_equal(rig->records[0].entry.generation, rig_generation(4, 3)));
    bool early = rig_sent(rig, RAFT_VOTE, 3) != NULL;
    rig_sync(rig);
    return !early && rig_sent(rig, RAFT_VOTE, 3) != NULL;
}

/* That holds for a repeated message and for an empty one, too. */
RAFT_RULE(figure_2_entries_are_durable_before_the_reply, ACCEPT_BEFORE_DURABLE)
{
    log_start(rig, 1, "1");
    log_append(rig, 1, "111", 2, 0);
    log_append(rig, 1, "111", 2, 0);
    log_append(rig, 1, "111", 4, 0);
    bool early = rig_sent(rig, RAFT_APPENDED, 2) != NULL;
    rig_sync(rig);
    return !early && rig_sent(rig, RAFT_APPENDED, 2)->last == 3;
}

/* A recovered vote rules out every other one in its term. A recovered term without a vote does not. */
RAFT_RULE(figure_2_term_and_vote_survive_a_restart, VOTES_TWICE)
{
    rig_start(rig, &(struct consensus_boot){.generation = {.round = 4}});
    cr_assert(log_gets_vote(rig, rig_generation(4, 2), ""));
    rig_stop(rig);
    rig_start(rig, &(struct consensus_boot){.generation = rig->records[0].entry.generation});
    return term_of(rig) == 4 && !log_gets_vote(rig, rig_generation(4, 3), "");
}

/* The refusal names the current term. */
RAFT_RULE(figure_2_request_vote_refuses_an_earlier_term, NONE)
{
    log_start(rig, 5, "");
    return !log_gets_vote(rig, rig_generation(4, 3), "") &&
           rig_sent(rig, REPLICA_REFUSED, 3)->other.round == 5;
}

/* Step 1 of the receiver. */
RAFT_RULE(figure_2_append_refuses_an_earlier_term, OLD_ACCEPT_TAKEN)
{
    log_start(rig, 5, "1");
    log_append(rig, 4, "14", 2, 0);
    return log_is(rig, "1") && rig_sent(rig, REPLICA_REFUSED, 2)->other.round == 5;
}

/* Step 2: the previous entry may be missing, or have another term. */
RAFT_RULE(figure_2_append_needs_the_previous_entry, PREVIOUS_TERM_IGNORED)
{
    log_start(rig, 3, "112");
    log_append(rig, 4, "11224", 5, 0);
    cr_assert_eq(rig_sent(rig, RAFT_MISMATCH, 2)->last, 3);
    log_append(rig, 4, "1134", 4, 0);
    return log_is(rig, "112") && rig_sent(rig, RAFT_MISMATCH, 2)->echo == 4;
}

/* Step 3: the conflicting entry goes, and all that follow it. */
RAFT_RULE(figure_2_append_truncates_a_conflict, CONFLICT_KEPT)
{
    log_start(rig, 2, "11222");
    log_append(rig, 3, "113", 2, 0);
    return log_is(rig, "113") && consensus_counters(rig->machine)->truncated == 3;
}

/* Step 4: a late message stores nothing again, and takes away nothing that a later one brought. */
RAFT_RULE(figure_2_append_adds_only_new_entries, TRUNCATES_WITHOUT_CONFLICT)
{
    log_start(rig, 1, "1");
    log_append(rig, 1, "1111", 2, 0);
    rig_forget(rig);
    log_append(rig, 1, "11", 2, 0);
    return log_is(rig, "1111") && rig->record_count == 0;
}

/* Step 5: the leader's commit index says nothing about entries that were not compared with its log. */
RAFT_RULE(figure_2_commit_index_stops_at_the_last_matching_entry, CHOSEN_BLIND)
{
    log_start(rig, 2, "1122");
    log_append(rig, 3, "11", 2, 4);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(3, 2), 1, 4));
    return rig_info(rig).decided == 2 && rig_info(rig).applied == 2;
}

/* ---- Section 5.1: terms ---- */

/* A follower, a candidate and a leader all enter the later term of a request or a reply. */
RAFT_RULE(section_5_1_a_later_term_makes_a_follower, ACCEPT_KEEPS_PROMISE)
{
    const struct consensus_message messages[] = {
        rig_heartbeat(rig_generation(7, 3), 1, 0),
        {.type = RAFT_APPEND, .generation = rig_generation(7, 3), .first = 1},
        log_request(RAFT_REQUEST_VOTE, rig_generation(7, 3), ""),
        {.type = REPLICA_REFUSED,
         .generation = rig_generation(1, 1),
         .other = rig_generation(7, 3)},
        {.type = REPLICA_CANVASS_REPLY,
         .generation = rig_generation(1, 1),
         .other = rig_generation(7, 3)},
    };
    bool all = true;
    for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++) {
        for (int role = CONSENSUS_FOLLOWER; role <= CONSENSUS_LEADER; role++) {
            rig_start(rig, NULL);
            if (role == CONSENSUS_CANDIDATE)
                rig_stand(rig);
            if (role == CONSENSUS_LEADER)
                rig_lead(rig);
            rig_forget(rig);
            rig_receive(rig, 3, messages[i]);
            all &= rig_info(rig).role == CONSENSUS_FOLLOWER && term_of(rig) == 7 &&
                   rig->record_count == 1 && rig->records[0].entry.generation.round == 7;
            rig_stop(rig);
        }
    }
    return all;
}

/* Votes and acknowledgements for an earlier term of the same replica do not count. */
RAFT_RULE(section_5_1_replies_of_earlier_terms_are_ignored, OLD_REPLIES_COUNTED)
{
    rig_start(rig, NULL);
    struct base_generation old = rig_stand(rig), generation = rig_stand(rig);
    rig_receive(rig, 2, (struct consensus_message){.type = RAFT_VOTE, .generation = old});
    bool early = rig_info(rig).role == CONSENSUS_LEADER;
    rig_receive(rig, 2, (struct consensus_message){.type = RAFT_VOTE, .generation = generation});
    rig_sync(rig);
    rig_accepted(rig, 2, old, 1, 1);
    return !early && rig_info(rig).decided == 0;
}

/* ---- Section 5.2: leader election ---- */

/* The first candidate gets the vote, again if it asks again. Node ids play no part. */
RAFT_RULE(section_5_2_one_vote_per_term, VOTES_TWICE)
{
    rig_start(rig, NULL);
    return log_gets_vote(rig, rig_generation(1, 2), "") &&
           !log_gets_vote(rig, rig_generation(1, 3), "") &&
           log_gets_vote(rig, rig_generation(1, 2), "") &&
           log_gets_vote(rig, rig_generation(2, 3), "") &&
           !log_gets_vote(rig, rig_generation(2, 2), "");
}

/* The candidate takes the next term, votes for itself, and describes its log to all voters. */
RAFT_RULE(section_5_2_a_candidate_takes_the_next_term, NONE)
{
    log_start(rig, 4, "113");
    cr_assert(base_generation_equal(rig_stand(rig), rig_generation(5, 1)));
    const struct consensus_message *request = rig_sent(rig, RAFT_REQUEST_VOTE, 3);
    return request->last == 3 && request->other.round == 3 &&
           !log_gets_vote(rig, rig_generation(5, 3), "1134");
}

/* Two of five votes are too few. The winner announces itself at once. */
RAFT_RULE(section_5_2_a_majority_of_votes_elects, QUORUM_OFF_BY_ONE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", "", "", ""));
    bool holds = !group_elect(group, 1, "12") && group_elect(group, 1, "123") &&
                 rig_info(&group->rigs[3]).leader == 1;
    group_fini(group);
    return holds;
}

/* The leader of the term may have a lower node id than the one that got this replica's vote. */
RAFT_RULE(section_5_2_the_loser_follows_the_leader_of_its_term, NONE)
{
    rig_start(rig, NULL);
    rig_stand(rig);
    log_append(rig, 1, "1", 1, 0);
    cr_assert_eq(rig_info(rig).role, CONSENSUS_FOLLOWER);
    cr_assert(log_gets_vote(rig, rig_generation(2, 3), "1"));
    log_append(rig, 2, "12", 2, 2);
    rig_sync(rig);
    struct consensus_info info = rig_info(rig);
    return info.leader == 2 && info.leader_node == 12 && info.applied == 2;
}

/* An election without a winner ends at a random time, and the next one has the next term. */
RAFT_RULE(section_5_2_split_votes_end_by_random_timeouts, NONE)
{
    uint64_t shortest = UINT64_MAX, longest = 0;
    rig->config.retransmit_timeout_ms = 10 * RIG_ELECTION_MS;
    rig_start(rig, NULL);
    for (uint64_t term = 1; term <= 20; term++) {
        rig_forget(rig);
        cr_assert_eq(rig_stand(rig).round, term);
        uint64_t wait_ms = rig->wake_at_ms - rig->now_ms;
        shortest = wait_ms < shortest ? wait_ms : shortest;
        longest = wait_ms > longest ? wait_ms : longest;
        if (term % 2 == 0) /* A third election in a row would be longer. */
            rig_receive(rig, 2, rig_heartbeat(rig_generation(term, 2), 1, 0));
    }
    return shortest >= RIG_ELECTION_MS && longest <= 2 * RIG_ELECTION_MS &&
           longest - shortest > RIG_ELECTION_MS / 2;
}

/* A follower that hears its leader does not stand. */
RAFT_RULE(section_5_2_heartbeats_prevent_elections, NONE)
{
    rig_start(rig, NULL);
    for (uint64_t round = 1; round <= 10; round++) {
        rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), round, 0));
        rig_tick(rig, RIG_ELECTION_MS - 1);
    }
    bool early = rig_sent(rig, REPLICA_CANVASS, 0) != NULL;
    rig_tick(rig, RIG_ELECTION_MS);
    return !early && rig_sent(rig, REPLICA_CANVASS, 0) != NULL;
}

/* ---- Section 5.3: log replication ---- */

/* The leader's own copy is one of the majority once it is durable. Earlier entries commit too. */
RAFT_RULE(section_5_3_a_majority_commits, OWN_ACCEPT_EARLY)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_propose(rig, "b");
    const struct consensus_message *append = rig_sent(rig, RAFT_APPEND, 3);
    cr_assert(append->first == 3 && base_generation_equal(append->other, generation));
    rig_accepted(rig, 2, generation, 3, 3);
    bool early = rig_info(rig).decided > 1;
    rig_sync(rig);
    return !early && rig_info(rig).applied == 3;
}

/* A follower gets an entry in the end, also when the others have committed it long ago. */
RAFT_RULE(section_5_3_the_leader_retries_until_all_have_an_entry, NONE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    cr_assert(group_elect(group, 1, "12"));
    rig_propose(&group->rigs[1], "a");
    for (int i = 0; i < 10; i++)
        group_heartbeat(group, 1, "12");
    group_heartbeat(group, 1, "123");
    bool holds = log_is(&group->rigs[3], "11") && rig_info(&group->rigs[3]).applied == 2;
    group_fini(group);
    return holds;
}

/* The leader of term 8 makes each of the logs (a) to (f) its own. It skips whole terms on the way
 * back, so that takes at most two refusals. */
RAFT_RULE(figure_7_all_logs_become_the_leaders, NONE)
{
    (void)rig;
    static const char *const leader = "1114455666";
    static const char *const followers[] = {"111445566",    "1114",    "11144556666",
                                            "111445566677", "1114444", "11122233333"};
    static const uint32_t refusals[] = {1, 1, 0, 0, 1, 1};
    for (size_t i = 0; i < sizeof(followers) / sizeof(*followers); i++) {
        struct group *group = group_start(7, LOGS(leader, "", followers[i]));
        cr_assert(group_elect(group, 1, "12"));
        rig_tick(&group->rigs[1], group->rigs[1].config.retransmit_timeout_ms);
        cr_assert_eq(group_settle(group, "123"), refusals[i], "log %c", (char)('a' + i));
        cr_assert(log_is(&group->rigs[3], "11144556668"), "log %c", (char)('a' + i));
        group_fini(group);
    }
    return true;
}

/* ---- Section 5.4: safety ---- */

/* The later last term wins, and with equal terms the longer log. A refused request still brings its
 * term. */
RAFT_RULE(section_5_4_1_election_restriction, VOTES_FOR_ANY_LOG)
{
    log_start(rig, 2, "1122");
    return !log_gets_vote(rig, rig_generation(3, 3), "112") && term_of(rig) == 3 &&
           !log_gets_vote(rig, rig_generation(4, 3), "") &&
           log_gets_vote(rig, rig_generation(5, 3), "1122") &&
           log_gets_vote(rig, rig_generation(6, 3), "11222");
}

RAFT_RULE(section_5_4_1_terms_count_before_lengths, LONGER_LOG_WINS)
{
    log_start(rig, 2, "1122");
    return !log_gets_vote(rig, rig_generation(4, 3), "111111") &&
           log_gets_vote(rig, rig_generation(5, 3), "13");
}

/* Stage (c): S1 leads term 4, and its entry of term 2 is on a majority. That commits nothing. Stage
 * (e): an entry of term 4 on a majority commits both. */
RAFT_RULE(figure_8_earlier_terms_are_not_committed_by_counting, OLD_TERM_COMMITTED)
{
    log_start(rig, 3, "12");
    struct base_generation generation = rig_lead(rig);
    rig_accepted(rig, 2, generation, 1, 2);
    rig_accepted(rig, 3, generation, 1, 2);
    bool early = rig_info(rig).decided > 0;
    rig_accepted(rig, 3, generation, 1, 3);
    return !early && rig_info(rig).decided == 3;
}

/* Stage (d): S5 wins, and replaces the entry of term 2 that a majority had. It cannot after (e). */
RAFT_RULE(figure_8_an_uncommitted_entry_on_a_majority_can_be_replaced, NONE)
{
    (void)rig;
    struct group *group = group_start(4, LOGS("124", "12", "12", "1", "13"));
    bool replaced = group_elect(group, 5, "2345") && log_is(&group->rigs[2], "135");
    group_fini(group);
    group = group_start(4, LOGS("124", "124", "124", "1", "13"));
    bool kept = !group_elect(group, 5, "2345");
    group_fini(group);
    return replaced && kept;
}

/* A new leader sends earlier entries with their own terms, and does not write them again. */
RAFT_RULE(section_5_4_2_entries_keep_their_terms, NONE)
{
    (void)rig;
    struct group *group = group_start(3, LOGS("1133", "", ""));
    cr_assert(group_elect(group, 1, "123"));
    bool holds = log_is(&group->rigs[2], "11334") && group->rigs[1].record_count == 2;
    group_fini(group);
    return holds;
}

/* A follower that crashed before its sync gets the entries again. */
RAFT_RULE(section_5_5_a_restarted_follower_catches_up, NONE)
{
    (void)rig;
    struct group *group = group_start(1, LOGS("11", "11", "11"));
    struct rig *follower = &group->rigs[3];
    cr_assert(group_elect(group, 1, "12"));
    rig_stop(follower);
    follower->config.incarnation++;
    log_start(follower, 1, "1");
    group_heartbeat(group, 1, "123");
    bool holds = log_is(follower, "112");
    group_fini(group);
    return holds;
}

/* ---- Figure 3: what holds at all times. The harness checks the same after every step. ---- */

/* Two candidates of one term ask the same voter. */
RAFT_RULE(figure_3_election_safety, VOTES_TWICE)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    rig_stand(&group->rigs[1]);
    rig_stand(&group->rigs[3]);
    for (uint32_t id = 1; id <= 3; id += 2) {
        rig_receive(&group->rigs[2], id, *rig_sent(&group->rigs[id], RAFT_REQUEST_VOTE, 2));
        rig_sync(&group->rigs[2]);
        const struct consensus_message *vote = rig_sent(&group->rigs[2], RAFT_VOTE, id);
        if (vote != NULL)
            rig_receive(&group->rigs[id], 2, *vote);
    }
    int leaders = 0;
    for (uint32_t id = 1; id <= 3; id++)
        leaders += (int)consensus_counters(group->rigs[id].machine)->elections_won;
    group_fini(group);
    return leaders == 1;
}

/* The leader writes only behind its last entry, although a follower has a longer and other log. */
RAFT_RULE(figure_3_leader_append_only, NONE)
{
    (void)rig;
    struct group *group = group_start(3, LOGS("13", "13", "12222"));
    struct rig *leader = &group->rigs[1];
    cr_assert(group_elect(group, 1, "123"));
    rig_propose(leader, "a");
    group_settle(group, "123");
    bool holds = log_is(leader, "1344") && leader->record_count == 3 &&
                 leader->records[1].entry.slot == 3 && leader->records[2].entry.slot == 4;
    group_fini(group);
    return holds;
}

/* A log that has the leader's newest entry has all of the leader's entries before it. */
RAFT_RULE(figure_3_log_matching, PREVIOUS_TERM_IGNORED)
{
    (void)rig;
    struct group *group = group_start(3, LOGS("1133", "1133", "1222"));
    cr_assert(group_elect(group, 1, "123"));
    bool holds = log_is(&group->rigs[3], "11334");
    group_fini(group);
    return holds;
}

/* A replica that missed a committed entry is not elected. One that has it is. */
RAFT_RULE(figure_3_leader_completeness, VOTES_FOR_ANY_LOG)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    cr_assert(group_elect(group, 1, "123"));
    rig_propose(&group->rigs[1], "a");
    group_settle(group, "12");
    cr_assert_eq(rig_info(&group->rigs[1]).decided, 2);
    bool holds = !group_elect(group, 3, "23") && group_elect(group, 2, "23") &&
                 log_is(&group->rigs[3], "112");
    group_fini(group);
    return holds;
}

/* A deposed leader applies its successor's entries, and not those that it proposed in their slots. */
RAFT_RULE(figure_3_state_machine_safety, CHOSEN_BLIND)
{
    (void)rig;
    struct group *group = group_start(0, LOGS("", "", ""));
    cr_assert(group_elect(group, 1, "123"));
    rig_propose(&group->rigs[1], "lost");
    group_settle(group, "");
    cr_assert(group_elect(group, 2, "23"));
    group_heartbeat(group, 2, "123");
    const struct rig *deposed = &group->rigs[1];
    bool holds = deposed->apply_count == 2 && deposed->applies[1].entry.origin.round == 2;
    group_fini(group);
    return holds;
}
