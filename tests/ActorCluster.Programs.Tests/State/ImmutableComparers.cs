using System.Collections.Immutable;

namespace Programs.State;

public interface IAliases : IGrain
{
    Task<int> Set(Dictionary<string, string> aliases);
    [ReadOnly] Task<bool> Has(string alias, string target);
}

public sealed class AliasesState
{
    public ImmutableDictionary<string, string> Targets { get; set; } =
        ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase, StringComparer.OrdinalIgnoreCase);
}

public sealed class AliasesGrain : Grain<AliasesState>, IAliases
{
    public Task<int> Set(Dictionary<string, string> aliases) => Task.FromResult((State.Targets = State.Targets.SetItems(aliases)).Count);

    public Task<bool> Has(string alias, string target) => Task.FromResult(State.Targets.Contains(new(alias, target)));
}

sealed class ImmutableComparers : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var aliases = run.Grain<IAliases>();
        if (!run.IsRestarted) await aliases.Set(run.Items.ToDictionary(i => $"old{i}", _ => "ann"));
        foreach (var n in run.CallNumbers) Assert.Equal(run.Size + n, await aliases.Set(new() { [$"new{n}"] = "bo" }));
        Assert.True(await aliases.Has("OLD3", "ann"), "The comparer of the keys was lost.");
        Assert.True(await aliases.Has("old3", "ANN"), "The comparer of the values was lost.");
    }
}
