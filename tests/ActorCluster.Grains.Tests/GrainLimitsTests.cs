using ActorCluster.Grains.Model;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests the relations between the limits in <see cref="GrainLimits"/>.</summary>
public sealed class GrainLimitsTests
{
    [Fact]
    public void A_topic_can_retain_the_largest_event() =>
        AtMost(GrainTopics.MaxEventBytes, GrainLimits.RetainedEventBytes);

    [Fact]
    public void Retained_events_alone_do_not_make_a_topic_reject_an_event() =>
        AtMost(GrainLimits.RetainedEventBytes + GrainTopics.MaxEventBytes, GrainLimits.TopicBacklogBytes);

    [Fact]
    public void The_backlog_of_a_topic_leaves_half_of_its_state_for_subscribers() =>
        AtMost(GrainLimits.TopicBacklogBytes, Limits.MaxValueBytes / 2);

    [Fact]
    public void The_messages_of_a_topic_fit_its_turn() =>
        AtMost(GrainLimits.TopicBytesPerTurn + GrainTopics.MaxEventBytes, Limits.MaxValueBytes);

    [Fact]
    public void A_turn_can_set_the_largest_reminder() =>
        AtMost(GrainLimits.ReminderBytes + GrainLimits.ReminderNameLength, Limits.MaxValueBytes);

    [Fact]
    public void A_grain_with_all_its_reminders_fits_a_snapshot_chunk() =>
        AtMost(Limits.MaxValueBytes + (GrainLimits.RemindersPerGrain * GrainLimits.ReminderBytes), Keyspace.PartitionSnapshots.MaxChunkBytes);

    [Fact]
    public void A_turn_can_store_the_largest_entry_of_a_collection() =>
        AtMost(GrainLimits.CollectionValueBytes + (2 * GrainLimits.CollectionKeyBytes), Limits.MaxValueBytes);

    static void AtMost(long value, long limit) => Assert.InRange(value, 1, limit);
}
