using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Typed;
using ActorCluster.Testing.Transactions;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>Tests how transactions on a simulated cluster get past each other, past plain calls, and past a dead coordinator.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GrainTransactionConflictTests
{
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Faults = [] };

    /// <summary>A lost message keeps a lock for seconds, so the writers that wait for it would miss their deadlines.</summary>
    static readonly GrainSimulationOptions Lossless = Calm with { IsNetworkReliable = true };

    /// <summary>The table client of the node that started last.</summary>
    TableClient? _tables;

    [Fact]
    public void A_transaction_within_one_partition_is_one_log_entry() => Run(Calm with { Nodes = 1, Partitions = 1 }, async cluster =>
    {
        await cluster.Client().Clerk("till").Collect("ann", 1); // This opens the sessions and creates the table.
        await Task.Delay(TimeSpan.FromSeconds(20), cluster.Time); // The index is built meanwhile.
        var entries = 0;
        cluster.Always("entries are counted", () => ++entries > 0);
        await cluster.Client().Clerk("till").Collect("ann", 1);
        await cluster.Client().RunTransactionAsync(() => cluster.Client().Purse("ann").Balance());
        await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
        Assert.Equal(1, entries);
    });

    [Fact]
    public void An_invariant_never_sees_a_part_of_a_transaction() => Run(Calm, async cluster =>
    {
        cluster.Always("the total is kept", () => Enumerable.Range(0, 7).Sum(i => cluster.State<PurseState>("purse", $"{i}").Balance) == 700);
        for (var i = 1; i < 7; i++) await cluster.Client().Purse("0").Pay($"{i}", 5);
    });

    [Fact]
    public void Indexes_change_with_the_commit() => Run(Calm with { Nodes = 1 }, async cluster =>
    {
        for (var i = 0; i < 6; i++) await cluster.Client().Purse("ann").Pay($"{i}", 5);
        await Assert.ThrowsAsync<OverdrawnException>(() => cluster.Client().Purse("ann").Pay("bob", 99));
        Assert.Equal(6, await cluster.Client().Query<PurseState>("purse").Where(purse => purse.Balance > 100).CountAsync());
    });

    [Fact]
    public void Opposite_lock_orders_neither_deadlock_nor_starve() => Run(Calm with { Nodes = 1 }, async cluster =>
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
        {
            for (var i = 0; i < 10; i++) await cluster.Client(client).Purse($"{client % 2}").Pay($"{1 - (client % 2)}", 1);
        }));
        Assert.Equal(100, await cluster.Client().Purse("0").Balance());
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slow_transaction_gets_an_item_that_others_write_constantly(bool inTransactions) => Run(Lossless, async cluster =>
    {
        var grains = cluster.Client();
        var (added, attempts) = (await grains.Clerk("till").Collect("ann", 1), 0);
        var slow = grains.RunTransactionAsync(async () =>
        {
            attempts++;
            await grains.Clerk("slow").Fill("till");
            await Task.Delay(TimeSpan.FromMilliseconds(300), cluster.Time);
        });
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            var clerk = grains.Clerk($"{writer}");
            while (!slow.IsCompleted)
            {
                var error = await Record.ExceptionAsync(() => inTransactions
                    ? grains.RunTransactionAsync(() => clerk.Fill("till"))
                    : ClerkGrain.Tills(_tables!)["till"].UpdateAsync("ADD cents :amount", new { amount = 1 }));
                // A plain write is rejected during the commit of a transaction.
                if (error is null) added++;
                else Assert.IsType<WriteRefusedException>(error);
            }
        }).Append(slow));
        Assert.InRange(attempts, 2, 4);
        Assert.Equal(added + 1, await grains.Clerk("till").Collect("ann", 0));
    });

    [Fact]
    public void A_cycle_through_a_plain_turn_is_broken() => Run(Calm with { Nodes = 1 }, async cluster =>
    {
        var (grains, holdsPurse, attempts) = (cluster.Client(), new TaskCompletionSource(), 0);
        await Task.WhenAll(TipAsync(), grains.RunTransactionAsync(async () =>
        {
            attempts++;
            await grains.Purse("ann").Add(10);
            holdsPurse.TrySetResult();
            await Task.Delay(TimeSpan.FromMilliseconds(200), cluster.Time);
            await grains.Clerk("a").Count();
        }));
        Assert.Equal((2, 111), (attempts, await grains.Purse("ann").Balance()));

        async Task TipAsync()
        {
            await holdsPurse.Task;
            await grains.Clerk("a").Tip("ann");
        }
    });

    [Fact]
    public void A_client_that_disappears_leaves_nothing_locked() => Run(Calm with { Nodes = 1 }, async cluster =>
    {
        var (purse, holdsPurse) = (cluster.Client().Purse("ann"), new TaskCompletionSource());
        _ = cluster.Client().RunTransactionAsync(async () =>
        {
            await purse.Add(10);
            holdsPurse.SetResult();
            await new TaskCompletionSource().Task;
        });
        await holdsPurse.Task;
        Assert.Equal(100, await purse.Balance());
        await purse.Add(1);
        Assert.Equal(101, await purse.Balance());
    });

    /// <summary>The end of the run checks that no lock remains.</summary>
    [Fact]
    public void A_coordinator_that_dies_after_a_prepare_leaves_nothing_locked()
    {
        Action? prepared = null;
        Run(Calm with { Tamper = (request, _) => (request.CommitRequest?.Prepare is null ? null : prepared)?.Invoke() }, async cluster =>
        {
            prepared = () =>
            {
                prepared = null;
                _ = cluster.DeployAsync(cluster.Run.LeaderOf("ann")!.Index, KindsOf);
            };
            var paid = 0;
            for (; prepared is not null; paid++) await UntilAvailableAsync(() => cluster.Client().Once($"{paid}").Purse("ann").Pay($"{paid}", 1));
            await cluster.HealAsync();
            Assert.Equal((100 - paid, 101), (await cluster.Client().Purse("ann").Balance(), await cluster.Client().Purse($"{paid - 1}").Balance()));
        });
    }

    [Fact]
    public void Items_workers_and_idempotency_keys_commit_exactly_once_under_faults() => GrainSimulation.Check(
        (time, tables) => KindsOf(time, tables).Configure("clerk", new() { Workers = 100 }).Add("desk", () => new ClerkGrain(tables)),
        async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
            {
                for (var step = 0; step < 4; step++)
                {
                    var desk = cluster.Client(client).Once($"{client}/{step}").Clerk($"{step % 2}", kind: "desk");
                    await UntilAvailableAsync(() => desk.Collect($"purse-{client}", 1));
                    await UntilAvailableAsync(() => cluster.Client(client).Clerk("any").Move($"purse-{client}", $"purse-{step}", 1));
                }
            }));
            await cluster.HealAsync();
            Assert.Equal(384, Enumerable.Range(0, 4).Sum(i => cluster.State<PurseState>("purse", $"purse-{i}").Balance));
            foreach (var till in "01")
                await UntilAvailableAsync(async () => Assert.Equal(8, await cluster.Client().Clerk($"{till}").Collect("a", 0)));
        },
        Math.Max(2, GrainTransactionSeedTests.Seeds / 4),
        GrainTransactionSeedTests.Options);

    [Fact]
    public void A_committed_block_does_not_run_again_if_its_reply_is_lost_and_its_session_has_expired()
    {
        var commits = 0;
        Run(Calm with { Nodes = 1, Tamper = LoseFirstReply, TamperCommand = ExpireSession }, async cluster =>
        {
            var error = await Record.ExceptionAsync(() => cluster.Client().RunTransactionAsync(() => cluster.Client().Purse("ann").Add(1)));
            Assert.Equal((101, OutcomeKind.Unknown), (await cluster.Client().Purse("ann").Balance(), (error as RequestFailedException)?.Outcome));
        });

        void LoseFirstReply(LinkMessage request, LinkMessage response)
        {
            if (request.BlockRequest is { Commit: true } && ++commits == 1)
                response.BlockReply.Failure = Failures.Unknown(ErrorCode.NotLeader, "the reply was lost");
        }

        ByteString ExpireSession(ByteString bytes)
        {
            var command = PartitionCommand.Parser.ParseFrom(bytes);
            if (commits == 1) command.Session?.SessionId += 1_000;
            return command.ToByteString();
        }
    }

    /// <summary>The leader takes the seal for failed, so it never ends the hold.</summary>
    [Fact]
    public void A_placed_grain_that_never_learns_its_outcome_is_released_before_the_deadline()
    {
        var seals = 0;
        var kinds = new GrainKinds().Add<PurseGrain>("purse", new() { Placement = GrainPlacement.Local });
        GrainSimulation.Run(seed: 1, _ => kinds, async cluster =>
        {
            var paid = 0;
            for (; seals == 0; paid++) await cluster.Client().Purse("ann").Pay($"{paid}", 1);
            Assert.Equal(101, await cluster.Client().Purse($"{paid - 1}").Balance());
        }, Calm with { Tamper = LoseFirstSeal, IsNetworkReliable = true });

        void LoseFirstSeal(LinkMessage request, LinkMessage response)
        {
            if (request.CommitRequest?.Seal is not null && ++seals == 1) response.Failure = Failures.Unknown(ErrorCode.NotLeader, "lost");
        }
    }

    static async Task UntilAvailableAsync(Func<Task> call)
    {
        while (await Record.ExceptionAsync(call) is { } error)
            Assert.True(error is RequestFailedException e && (Failures.IsTransient(e.Error) || Failures.IsTransient(e.Cause)), error.ToString());
    }

    static GrainKinds KindsOf(TimeProvider time, TableClient tables) =>
        new GrainKinds().Add<PurseGrain>("purse").Add("clerk", () => new ClerkGrain(tables));

    void Run(GrainSimulationOptions options, Func<GrainCluster, Task> scenario) =>
        GrainSimulation.Run(seed: 1, (time, tables) => KindsOf(time, _tables = tables), scenario, options);
}
