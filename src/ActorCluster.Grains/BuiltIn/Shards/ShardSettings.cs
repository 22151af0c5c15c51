using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// Combines the settings that the publishers of a shard declare. A larger limit applies immediately. A smaller one applies only after the events that
/// were published under the larger one have expired, so that no publisher erases the history of another.
/// </summary>
static class ShardSettings
{
    public static void Adopt(TopicShardState shard, TopicSettings declared, ulong nowMs)
    {
        var settings = shard.Settings ??= declared.Clone();
        // Release 0.4.0 stored the settings of the last event, without these times.
        if (shard.RetentionUntilMs == 0) shard.RetentionUntilMs = shard.SizeUntilMs = shard.LastMs + settings.RetentionMs;

        var expiresMs = nowMs + declared.RetentionMs;
        if (declared.RetentionMs >= settings.RetentionMs || nowMs >= shard.RetentionUntilMs)
        {
            settings.RetentionMs = declared.RetentionMs;
            shard.RetentionUntilMs = Math.Max(shard.RetentionUntilMs, expiresMs);
        }

        if (declared.MaxShardBytes >= settings.MaxShardBytes || nowMs >= shard.SizeUntilMs)
        {
            settings.MaxShardBytes = declared.MaxShardBytes;
            shard.SizeUntilMs = Math.Max(shard.SizeUntilMs, expiresMs);
        }
    }
}
