using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>Tests references into the state and into durable collections that a reentrant method holds across an await.</summary>
public sealed class HeldReferenceTests : ScriptTest
{
    [Theory]
    [InlineData("reentrant")]
    [InlineData("exclusive")]
    [InlineData("transaction")]
    public void A_reference_stays_valid_when_another_call_is_undone(string kind)
    {
        var holder = Interleaved(async grain =>
        {
            var (lines, tally) = (grain.Notes.Lines, grain.Notes.Tallies["held"] = new Tally());
            await grain.Delay(100);
            lines.Add($"saw {tally.Count++}");
            await grain.Delay(100);
        });
        Append("plain");
        var script = Scripts.Add(async grain =>
        {
            grain.Notes.Lines[0] = "undone";
            grain.Notes.Tallies["held"].Count = 50;
            grain.Notes.Tallies.Clear();
            for (var i = 0; i < 20; i++) grain.Notes.Tallies[$"{i}"] = new Tally();
            grain.Notes = new Notes();
            if (kind != "reentrant") await grain.Delay(10);
            throw new InvalidOperationException("declined");
        });
        var a = Test.Scripted("a");
        Func<int, Task<int>> method = kind switch { "reentrant" => a.Interleaved, "exclusive" => a.Exclusive, _ => a.Transactional };
        Fails(Test.Start(() => method(script)), ErrorCode.GrainFailed, OutcomeKind.NotExecuted);
        Assert.Equal(2, holder.Result);
        Assert.Equal(["plain", "saw 0"], Lines);
        Assert.Equal(1, Assert.Single(Test.State<Notes>().Tallies).Value.Count);
    }

    [Fact]
    public void A_failed_change_inside_a_value_with_a_converter_is_undone_for_its_holder()
    {
        var holder = Interleaved(async grain =>
        {
            var notes = grain.Notes;
            await grain.Delay(100);
            notes.Lines.Add($"saw {notes.Opaque.Inner.Count}");
        });
        Interleaved(grain => throw new InvalidOperationException($"declined {++grain.Notes.Opaque.Inner.Count}"));
        Assert.Equal(1, holder.Result);
        Assert.Equal(["saw 0"], Lines);
        Assert.Equal(0, Test.State<Notes>().Opaque.Inner.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_collection_value_that_changes_after_an_await_is_stored(bool storesAgain)
    {
        var call = Interleaved(async grain =>
        {
            var tally = grain.Rows["key"] = new Tally { Count = 1 };
            await grain.Delay(10);
            tally.Count++;
            if (storesAgain) grain.Rows["key"] = tally;
        });
        Assert.Equal(0, call.Result);
        Assert.Equal(2, StoredCount());
    }

    [Fact]
    public void Segments_see_the_collection_changes_of_other_calls()
    {
        for (var i = 0; i < 10; i++)
            Interleaved(async grain =>
            {
                if (!grain.Rows.ContainsKey("key")) grain.Rows["key"] = new Tally();
                grain.Rows["key"].Count++;
                await grain.Delay(10);
                grain.Rows["key"].Count++;
            });
        Advance(10);
        Assert.Equal(20, StoredCount());
    }

    [Fact]
    public void An_enumerator_of_a_collection_continues_after_an_await()
    {
        var call = Interleaved(async grain =>
        {
            (grain.Rows["x"], grain.Rows["y"]) = (new Tally(), new Tally());
            foreach (var row in grain.Rows)
            {
                await grain.Delay(10);
                grain.Write(row.Key);
            }
        });
        Assert.Equal(2, call.Result);
        Assert.Equal(["x", "y"], Lines);
    }

    int StoredCount()
    {
        var count = 0;
        Test.Restart();
        _ = Exclusive(grain => Task.FromResult(count = grain.Rows["key"].Count)).Result;
        return count;
    }
}
