using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>The base of tests that run scripts in the grain "a" of a <see cref="GrainTest"/>.</summary>
public abstract class ScriptTest : IDisposable
{
    protected const int MaxWaiting = 64;

    protected ScriptTest() => Test =
        new(test => new ScriptGrain(Scripts, test.Time), ScriptGrain.KindName, "a", new GrainKindOptions { MaxWaiting = MaxWaiting })
        {
            RealTime = TimeSpan.Zero,
        };

    protected Scripts Scripts { get; } = new();

    protected GrainTest Test { get; }

    protected List<string> Lines => Test.State<Notes>().Lines;

    public void Dispose()
    {
        Test.Dispose();
        GC.SuppressFinalize(this);
    }

    protected GrainTestCall<int> Interleaved(Func<ScriptGrain, Task> script, string identity = "a") =>
        Test.Start(() => Test.Scripted(identity).Interleaved(Scripts.Add(script)));

    protected GrainTestCall<int> Exclusive(Func<ScriptGrain, Task> script, string identity = "a") =>
        Test.Start(() => Test.Scripted(identity).Exclusive(Scripts.Add(script)));

    protected GrainTestCall<int> Append(string line, string identity = "a") => Test.Start(() => Test.Scripted(identity).Append(line));

    protected void Advance(int ms) => Test.Advance(TimeSpan.FromMilliseconds(ms));

    /// <summary>Returns a script that writes a line before an await and another one after it.</summary>
    protected static Func<ScriptGrain, Task> TwoLines(string name, int ms = 100) => async grain =>
    {
        grain.Write($"{name}1");
        await grain.Delay(ms);
        grain.Write($"{name}2");
    };

    protected static RequestFailedException Fails(GrainTestCall<int> call, ErrorCode error, OutcomeKind outcome, string text = "")
    {
        var failed = Assert.ThrowsAny<RequestFailedException>(() => call.Result);
        Assert.True((failed.Error, failed.Outcome) == (error, outcome), $"{failed.Error}, {failed.Outcome}: {failed.Message}");
        Assert.Contains(text, failed.Message, StringComparison.Ordinal);
        return failed;
    }
}
