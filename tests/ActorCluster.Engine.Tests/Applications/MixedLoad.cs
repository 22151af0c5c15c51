using System.Globalization;
using ActorCluster.Engine.Tests.InMemory;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Histories;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Applications;

public interface IRegister : IGrain
{
    Task<int> Add();

    [ReadOnly]
    Task<int> Read();
}

public sealed class RegisterState
{
    public int Value { get; set; }
}

public sealed class RegisterGrain(TimeProvider time) : Grain<RegisterState>, IRegister
{
    public async Task<int> Add()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(State.Value % 3 * 20), time);
        return ++State.Value;
    }

    public Task<int> Read() => Task.FromResult(State.Value);
}

/// <summary>Uses registers, a bank, in-memory grains and observers at the same time, and checks what each guarantees.</summary>
sealed class MixedLoad(GrainCluster cluster)
{
    const int Steps = 16;

    /// <summary>Longer than the timeout of a poll whose node has crashed.</summary>
    const int ReconnectMs = 12_000;

    readonly PurseLoad _bank = new(purses: 4, cluster.Random.Next);
    readonly BulletinReader _reader = new();

    /// <summary>The number of gaps that the reader had seen before each post.</summary>
    readonly Dictionary<int, int> _gapsBefore = [];

    /// <summary>Gets the messages of the calls that have failed.</summary>
    public List<string> Failures { get; } = [];

    public int Gaps => _reader.Gaps;

    public static GrainKinds Kinds(TimeProvider time) => new GrainKinds()
        .Add("register", () => new RegisterGrain(time))
        .Add("match", () => new MatchGrain(time))
        .Add<PurseGrain>("purse")
        .Add<BulletinGrain>("bulletin");

    public async Task RunAsync()
    {
        var reference = _reader.On(cluster.Client(7));
        while (!await TryAsync(() => cluster.Client(6).Bulletin("news").Watch(reference))) await PauseAsync();
        await Task.WhenAll(
            RepeatAsync(_ => UseRegisterAsync(client: 0)), RepeatAsync(_ => UseRegisterAsync(client: 1)),
            RepeatAsync(_ => _bank.BankStepAsync(cluster.Client(2))), RepeatAsync(_ => _bank.BankStepAsync(cluster.Client(3))),
            PlayAsync(client: 4), PlayAsync(client: 5), RepeatAsync(step => PostAsync(step + 1)));
        await cluster.HealAsync();
        await _bank.AuditAsync(cluster.Client());
        await CheckNotificationsAsync();
    }

    Task PauseAsync() => Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(400)), cluster.Time);

    async Task RepeatAsync(Func<int, Task> step)
    {
        for (var number = 0; number < Steps; number++)
        {
            await PauseAsync();
            await step(number);
        }
    }

    async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (RequestFailedException e) when (e.IsTransient || e.Outcome == OutcomeKind.Unknown)
        {
            Failures.Add(e.Message);
            return false;
        }
    }

    async Task UseRegisterAsync(int client)
    {
        var (identity, adds) = (cluster.Random.Chance(0.5) ? "a" : "b", cluster.Random.Chance(0.6));
        var register = cluster.Client(client).Register(identity);
        var call = cluster.History.Invoke(client, identity, adds ? OperationKind.Add : OperationKind.Get, adds ? "1" : null);
        try
        {
            var value = await (adds ? register.Add() : register.Read());
            call.Ok(value == 0 ? null : value.ToString(CultureInfo.InvariantCulture));
        }
        catch (RequestFailedException e) when (e.IsTransient || e.Outcome == OutcomeKind.Unknown)
        {
            Failures.Add(e.Message);
            if (e.Outcome == OutcomeKind.NotExecuted) call.NotExecuted();
            else call.Unknown();
        }
    }

    /// <summary>An instance may be lost, but an older one must never run after a newer one.</summary>
    Task PlayAsync(int client)
    {
        var match = cluster.Client(client).Match($"match {client}");
        var last = new Score(Epoch.None, 0, 0);
        return RepeatAsync(move => TryAsync(async () =>
        {
            if (move % 5 == 4) await match.End();
            var score = await (move % 2 == 0 ? match.Move() : match.MoveAndStore());
            Assert.True(score.Instance == last.Instance ? score.Moves > last.Moves : score.Instance > last.Instance, $"{score} follows {last}");
            last = score;
        }));
    }

    async Task PostAsync(int number)
    {
        _gapsBefore[number] = _reader.Gaps;
        var bulletin = cluster.Client(6).Once($"post {number}").Bulletin("news");
        while (!await TryAsync(async () => Assert.Equal(number, await bulletin.Post()))) await PauseAsync();
    }

    async Task CheckNotificationsAsync()
    {
        for (var waitedMs = 0; waitedMs < ReconnectMs && Unexplained().Any(); waitedMs += 500)
            await Task.Delay(TimeSpan.FromMilliseconds(500), cluster.Time);
        Assert.True(!Unexplained().Any(), $"notifications were lost, and no gap was reported afterward: {string.Join(", ", Unexplained())}");
        Assert.Distinct(_reader.Numbers);
        Assert.Empty(_reader.Numbers.Except(_gapsBefore.Keys));

        IEnumerable<int> Unexplained() => _gapsBefore.Keys.Except(_reader.Numbers).Where(number => _reader.Gaps == _gapsBefore[number]);
    }
}
