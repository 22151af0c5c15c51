using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

public class KeyFeedTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_watch_of_a_quiet_key_outlasts_more_changes_of_others_than_are_kept(bool isChangedAtLast)
    {
        var feed = new KeyFeed(maxChanges: 2, maxBytes: 1 << 20, TimeProvider.System);
        using var until = new CancellationTokenSource();
        var watching = feed.ReadAsync(new KvWatch { Range = new KvRange { Prefix = "quiet" }, After = feed.End, Limit = 10 }, until.Token);

        for (var index = 1ul; index <= 10; index++) Put(feed, isChangedAtLast && index == 10 ? "quiet" : "busy", index);
        await until.CancelAsync();

        var reply = await watching;
        Assert.Null(reply.Failure);
        Assert.Equal((isChangedAtLast ? 1 : 0, feed.End), (reply.Changes.Count, reply.Position));
    }

    static void Put(IKeyObserver feed, string key, ulong index)
    {
        feed.Written(key, new KvEntry(ByteString.Empty, index));
        feed.Applied(index);
    }
}
