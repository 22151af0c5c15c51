using ActorCluster.Cli.Rewinds;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

public sealed class RewindRulesTests
{
    /// <summary>A change is a writer and a number, which is both its version and its time. The rewind undoes "bad" since the time 10.</summary>
    [Theory]
    [InlineData("good:5", "bad:11 good:5", "Rewound")]
    [InlineData("good:5", "good:12 bad:11", "Conflict")]
    [InlineData("good:5", "bad:12 good:11", "Conflict")]
    [InlineData("good:5", "bad:11 good:9", "Conflict")]
    [InlineData("good:5", "(repair):12 bad:11 good:5", "Conflict")]
    [InlineData("good:5", "bad:12 (rewind):11 good:5", "Rewound")]
    [InlineData("good:5", "good:12", "Unchanged")]
    [InlineData("good:5", "bad:9 good:5", "Unchanged")]
    [InlineData("d:5 c:4 b:3 a:2", "bad:11 d:5 c:4 b:3", "Rewound")]
    [InlineData("", "bad:11 (unknown):5", "Rewound")]
    [InlineData("", "bad:11 (unknown):6", "Conflict")]
    public void Only_the_changes_of_the_named_version_are_undone(string inBackup, string now, string expected)
    {
        var request = new RewindRequest("kind", DateTimeOffset.FromUnixTimeMilliseconds(10)) { ChangedBy = ["bad"] };
        var live = new FoundGrain { Version = 20, Changes = { ChangesOf(now) } };
        Assert.Equal(expected, RewindRules.Decide(request, live, new() { Version = 5, Changes = { ChangesOf(inBackup) } }).Status.ToString());
    }

    static IEnumerable<GrainChange> ChangesOf(string text) =>
        from change in text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        let writer = change.Split(':')[0]
        let number = ulong.Parse(change.Split(':')[1], provider: null)
        select new GrainChange { By = writer, Version = number, AtMs = writer == "(unknown)" ? 0 : number };
}
