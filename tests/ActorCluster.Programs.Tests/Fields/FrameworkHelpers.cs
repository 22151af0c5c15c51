using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Programs.Fields;

public interface IModerator : IGrain
{
    Task<int> Review(string text);
}

public sealed class ModeratorState
{
    public Dictionary<string, int> Findings { get; set; } = [];
}

public sealed class ModeratorGrain(ILogger<ModeratorGrain> logger) : Grain<ModeratorState>, IModerator
{
    readonly Regex _words = new(@"\w+");
    readonly Lazy<FrozenSet<string>> _banned = new(() => FrozenSet.Create("spam", "scam"));
    readonly Queue<Match> _recent = new();

    public Task<int> Review(string text)
    {
        foreach (var match in _words.Matches(text).Where(word => _banned.Value.Contains(word.Value)))
        {
            State.Findings[match.Value] = State.Findings.GetValueOrDefault(match.Value) + 1;
            _recent.Enqueue(match);
        }

        logger.LogDebug("This activation has found {Count} words.", _recent.Count);
        return Task.FromResult(State.Findings.Values.Sum());
    }
}

sealed class FrameworkHelpers : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var text = string.Concat(run.Items.Select(_ => "buy spam "));
        foreach (var n in run.CallNumbers) Assert.Equal(n * run.Size, await run.Grain<IModerator>().Review(text));
    }
}
