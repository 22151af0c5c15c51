using ActorCluster.Engine.Tests.Rules;

namespace ActorCluster.Engine.Tests.Copies;

/// <summary>The base of tests that run scripts in a <see cref="WorkshopGrain"/>.</summary>
public abstract class WorkshopTest : RuleTest, IDisposable
{
    readonly List<Func<WorkshopGrain, Task>> _scripts = [];
    readonly LogEntries _log = new();

    /// <summary>Gets the warnings of the workshops of all tests that run now, with their exceptions.</summary>
    protected string Log => string.Join('\n', _log.With("workshop/"));

    /// <summary>Gets the warnings that concern all workshops.</summary>
    protected string LogOfKind => string.Join('\n', _log.With("kind workshop"));

    protected void InWorkshop(Func<Task> scenario) => Run(kinds => kinds.Add("workshop", () => new WorkshopGrain(_scripts)), scenario);

    public void Dispose()
    {
        _log.Dispose();
        GC.SuppressFinalize(this);
    }

    protected Task Call(Action<WorkshopGrain> body, string identity = "a") => Client.Workshop(identity).Plain(Add(body));

    protected Task Read(Action<WorkshopGrain> body) => Client.Workshop("a").Reading(Add(body));

    protected Task CallReentrant(Func<WorkshopGrain, Task> body)
    {
        _scripts.Add(body);
        return Client.Workshop("a").Interleaved(_scripts.Count - 1);
    }

    protected static async Task<string> FailureOf(Task call) => (await Assert.ThrowsAnyAsync<Exception>(() => call)).Message;

    int Add(Action<WorkshopGrain> body)
    {
        _scripts.Add(me =>
        {
            body(me);
            return Task.CompletedTask;
        });
        return _scripts.Count - 1;
    }
}
