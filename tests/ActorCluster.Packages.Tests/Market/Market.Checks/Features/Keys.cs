using System.Text;
using ActorCluster.Calls;

namespace Market.Checks;

/// <summary>Checks keys, conditions, lists and watches: docs/guides/keys.md.</summary>
sealed class Keys : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var kv = Caller.Kv;
        byte[] one = [.. "one"u8], two = [.. "two"u8];
        await kv.WriteAsync(new($"{id}/a", one) { Ttl = TimeSpan.FromHours(1), If = KeyCondition.Absent }, ct);
        await Fails(ErrorCode.PreconditionFailed, OutcomeKind.NotExecuted, () => kv.WriteAsync(new($"{id}/a", two) { If = KeyCondition.Absent }, ct));
        Assert.True(await kv.ExtendAsync($"{id}/a", TimeSpan.FromHours(2), ct));
        Assert.Equal(3, await kv.AddAsync($"{id}/b", 3, ct));

        var page = await kv.ListAsync(new() { Prefix = id }, ct);
        Assert.Equal([($"{id}/a", "one"), ($"{id}/b", "3")], page.Items.Select(item => (item.Key, Encoding.UTF8.GetString(item.Value.Span))));
        Assert.False(await kv.CompareAndSetAsync($"{id}/a", expected: two, value: one, ct));
        Assert.True(await kv.CompareAndSetAsync($"{id}/a", expected: one, value: two, ct));
        var change = await kv.Watch(id, page.Position).FirstAsync(ct);
        Assert.Equal((KeyEventKind.Put, $"{id}/a", "two"), (change.Kind, change.Key, Encoding.UTF8.GetString(change.Value.Span)));
    }
}
