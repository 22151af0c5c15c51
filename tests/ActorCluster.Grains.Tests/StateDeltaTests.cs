using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

public sealed class StateDeltaTests
{
    static string Json(IEnumerable<(int Key, int Stock)> entries, int version) =>
        $$"""{"version":{{version}},"items":[{{string.Join(',', entries.Select(e => $$"""{"name":"product-{{e.Key}}","stock":{{e.Stock}}}"""))}}]}""";

    static GrainCommand Shortened(byte[] before, byte[] after)
    {
        var command = new GrainCommand { State = ByteString.CopyFrom(after) };
        StateDelta.Shorten(command, before);
        Assert.Equal(after, StateDelta.Expand(GrainCommand.Parser.ParseFrom(command.ToByteString()), before).ToByteArray());
        return command;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    public void Scattered_changes_to_a_large_state_take_a_few_bytes_each(int changes)
    {
        var random = new Random(changes);
        var entries = Enumerable.Range(0, 10_000).Select(key => (Key: key, Stock: 9)).ToList();
        var before = Json(entries, version: 9);
        for (var i = 0; i < changes; i++)
        {
            var at = random.Next(entries.Count);
            if (i % 3 == 0) entries[at] = (entries[at].Key, 10);
            else if (i % 3 == 1) entries.RemoveAt(at);
            else entries.Insert(at, (20_000 + i, 1));
        }

        var command = Shortened(System.Text.Encoding.UTF8.GetBytes(before), System.Text.Encoding.UTF8.GetBytes(Json(entries, version: 10)));
        Assert.InRange(command.CalculateSize(), 1, 64 * (changes + 1));
    }

    [Fact]
    public void Any_edit_of_any_bytes_is_restored_and_never_grows()
    {
        var random = new Random(1);
        for (var round = 0; round < 2_000; round++)
        {
            // Few distinct values make ranges repeat.
            var values = round % 2 == 0 ? 2 : 256;
            var before = Bytes(random.Next(3_000));
            var after = before.ToList();
            for (var edits = random.Next(6); edits > 0; edits--)
            {
                var at = random.Next(after.Count + 1);
                var removed = after.GetRange(at, random.Next(Math.Min(after.Count - at, 500) + 1));
                after.RemoveRange(at, removed.Count);
                after.InsertRange(random.Next(after.Count + 1), random.Next(2) == 0 ? removed : Bytes(random.Next(50)));
            }

            Assert.InRange(Shortened(before, [.. after]).State.Length, 0, after.Count);

            byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next(values))];
        }
    }
}
