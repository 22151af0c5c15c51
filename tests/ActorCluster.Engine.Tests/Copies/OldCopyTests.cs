using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Caching.Memory;

namespace ActorCluster.Engine.Tests.Copies;

/// <summary>A change to the copy of an earlier turn is stored or reported, wherever the code has kept that copy.</summary>
public sealed class OldCopyTests : WorkshopTest
{
    static readonly Dictionary<string, (Func<Job, object> Keep, Func<object, Job> Get)> Holders = new()
    {
        ["object"] = (job => new Clipboard { Job = job }, kept => ((Clipboard)kept).Job!),
        ["delegate"] = (job => () => job, kept => ((Func<Job>)kept)()),
        ["task"] = (job => Task.FromResult(job), kept => ((Task<Job>)kept).GetAwaiter().GetResult()),
        ["query"] = (job => new[] { job }.Where(one => one is not null), kept => ((IEnumerable<Job>)kept).First()),
        ["memory cache"] = (InMemoryCache, kept => ((IMemoryCache)kept).Get<Job>(1)!),
        ["structs"] = (job => new (int, (Job, int)?)[] { (1, (job, 2)) }, kept => (((int, (Job Job, int)? Inner)[])kept)[0].Inner!.Value.Job),
        ["boxed struct"] = (job => KeyValuePair.Create(1, job), kept => ((KeyValuePair<int, Job>)kept).Value),
        ["grid"] = (job => new[,] { { null, null, null }, { null, job, null } }, kept => ((Job[,])kept)[1, 1]),
        ["long list"] = (job => Enumerable.Range(0, 5000).Select(_ => new Job()).Append(job).ToList(), kept => ((List<Job>)kept)[^1]),
    };

    public static TheoryData<string> HolderNames => [.. Holders.Keys];

    [Theory]
    [MemberData(nameof(HolderNames))]
    public void A_change_through_anything_in_a_field_fails_its_call(string holder) => InWorkshop(async () =>
    {
        var (keep, get) = Holders[holder];
        await Call(me => me.Kept = keep(me.State.ById[1] = new Job()));
        await Call(me => Assert.False(get(me.Kept!).IsDone));
        Assert.Contains("WorkshopGrain.Kept refers to a part of State", await FailureOf(Call(me => get(me.Kept!).IsDone = true)));
        await Call(me => Assert.False(me.State.ById[1].IsDone));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_through_a_weak_reference_fails_its_call(bool isGeneric) => InWorkshop(async () =>
    {
        var job = new Job();
        await Call(me => me.State.ById[1] = new Job());
        await Call(me => me.Kept = isGeneric ? new WeakReference<Job>(job = me.State.ById[1]) : new WeakReference(job = me.State.ById[1]));
        Assert.Contains("WorkshopGrain.Kept refers to a part of State", await FailureOf(Call(_ => job.IsDone = true)));
    });

    [Theory]
    [InlineData("copied", true)]
    [InlineData("copied to a collection", true)]
    [InlineData("moved", false)]
    [InlineData("replaced", false)]
    public void A_changed_copy_that_is_stored_while_its_original_remains_fails_its_call(string use, bool fails) => InWorkshop(async () =>
    {
        var identity = $"elsewhere-{use.Replace(' ', '-')}";
        await Call(me => (me.State.ById[1], me.State.ById[2]) = (new Job(), new Job()), identity);
        await Call(me => me.Kept = me.State.ById[1], identity);
        var change = Call(
            me =>
            {
                var job = (Job)me.Kept!;
                job.IsDone = true;
                if (use == "moved") me.State.ById.Remove(1);
                if (use == "copied to a collection") me.Jobs[3] = job;
                else me.State.ById[use == "replaced" ? 1 : 3] = job;
            },
            identity);
        if (fails) Assert.Contains("WorkshopGrain.Kept refers to", await FailureOf(change));
        else await change;
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Another_change_to_its_original_does_not_hide_that_a_copy_is_stored_elsewhere(bool storesClone) => InWorkshop(async () =>
    {
        var identity = $"diverged-{storesClone}";
        await Call(me => me.Kept = me.State.ById[1] = new Job(), identity);

        var change = Call(
            me =>
            {
                var job = (Job)me.Kept!;
                job.IsDone = true;
                me.State.ById[1].Pay();
                me.State.ById[2] = storesClone ? new Job { IsDone = true } : job;
            },
            identity);

        Assert.Contains("WorkshopGrain.Kept refers to", await FailureOf(change));
    });

    [Theory]
    [InlineData("copied", true)]
    [InlineData("moved", false)]
    [InlineData("replaced", false)]
    public void A_changed_row_that_is_stored_while_its_original_remains_fails_its_call(string use, bool fails) => InWorkshop(async () =>
    {
        var identity = $"row-{use}";
        await Call(me => me.Kept = me.Jobs[1] = new Job(), identity);

        var change = Call(
            me =>
            {
                var job = (Job)me.Kept!;
                job.IsDone = true;
                if (use == "moved") me.Jobs.Remove(1);
                me.Jobs[use == "replaced" ? 1 : 2] = job;
            },
            identity);

        if (fails) Assert.Contains("WorkshopGrain.Kept refers to", await FailureOf(change));
        else await change;
    });

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    public void Every_value_that_a_field_caches_is_checked(int count) => InWorkshop(async () =>
    {
        await Call(me => Enumerable.Range(0, count).ToList().ForEach(i => me.Jobs[i] = new Job()));
        await Read(me => me.Jobs.ToList().ForEach(entry => me.Cache[entry.Key] = entry.Value));
        foreach (var i in Enumerable.Range(0, 100).Select(i => i * count / 100))
            Assert.Contains("WorkshopGrain.Cache refers to a value of collection 'jobs'", await FailureOf(Call(me => me.Cache[i].Pay())));
    });

    [Theory]
    [InlineData(300, 0)]
    [InlineData(10_000, 0)]
    [InlineData(10_000, 300)]
    [Trait(Suite.Name, Suite.Full)]
    public void A_copy_that_is_added_to_a_large_field_is_checked(int others, int callsBetween) => InWorkshop(async () =>
    {
        await Call(me => Enumerable.Range(1, others).ToList().ForEach(i => me.Cache[i] = new Job()));
        await Call(me => me.Jobs[0] = new Job());
        await Call(me => (me.Cache[0], me.Cache[-1]) = (me.Jobs[0], me.State.ById[1] = new Job()));
        for (var i = 0; i < callsBetween; i++) await Call(me => me.State.Messages++);
        Assert.Contains("WorkshopGrain.Cache refers to a value of collection 'jobs'", await FailureOf(Call(me => me.Cache[0].Pay())));
        Assert.Contains("WorkshopGrain.Cache refers to a part of State", await FailureOf(Call(me => me.Cache[-1].Pay())));
    });

    [Fact]
    public void A_field_may_store_its_own_object_with_every_change() => InWorkshop(async () =>
    {
        await Call(me => me.Cache[1] = new Job());
        await Call(me => me.State.ById[1] = me.Cache[1]);
        await Call(me => (me.State.ById[1] = me.Cache[1]).IsDone = true);
        await Read(me => Assert.True(me.State.ById[1].IsDone));
    });

    [Fact]
    public void A_copy_that_a_failed_turn_has_left_in_a_field_is_checked() => InWorkshop(async () =>
    {
        await Call(me => me.State.ById[1] = new Job());
        await FailureOf(Call(me => throw new InvalidOperationException($"{me.Kept = me.State.ById[1]}")));
        Assert.Contains("WorkshopGrain.Kept refers to a part of State", await FailureOf(Call(me => ((Job)me.Kept!).Pay())));
    });

    [Fact]
    public void A_suspended_method_that_has_not_used_the_state_can_change_what_it_is_handed() => InWorkshop(async () =>
    {
        var waiting = CallReentrant(async me => (await me.Handover.Task).Pay());
        await Delay(10);
        await Call(me => me.Handover.SetResult(me.State.ById[1] = new Job()));
        await waiting;
        await Read(me => Assert.True(me.State.ById[1].IsPaid()));
    });

    [Fact]
    public void A_change_is_not_mistaken_for_an_equal_object_that_was_stored_before() => InWorkshop(async () =>
    {
        await Call(me => (me.State.ById[1], me.Kept) = (new Job { IsDone = true }, me.State.ById[2] = new Job()));
        Assert.Contains("from an earlier turn", await FailureOf(Call(me => ((Job)me.Kept!).IsDone = me.State.ById[1].IsDone)));
    });

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_change_is_not_mistaken_for_an_equal_change_to_another_object(bool keepsRow, bool changesRow) => InWorkshop(async () =>
    {
        await Call(me => (me.State.ById[1], me.Jobs[1], me.Jobs[2]) = (new Job(), new Job(), new Job()));
        await Call(me => me.Kept = keepsRow ? me.Jobs[1] : me.State.ById[1]);
        var failure = await FailureOf(Call(me => ((Job)me.Kept!).IsDone = (changesRow ? me.Jobs[2] : me.State.ById[1]).IsDone = true));
        Assert.Contains("from an earlier turn", failure);
    });

    [Fact]
    public void An_equal_change_to_an_equal_object_of_the_state_fails_its_call() => InWorkshop(async () =>
    {
        await Call(me => (me.State.ById[1], me.State.ById[2]) = (new Job(), new Job()), "twins");
        await Call(me => me.Kept = me.State.ById[1], "twins");
        Assert.Contains("from an earlier turn", await FailureOf(Call(me => ((Job)me.Kept!).IsDone = me.State.ById[2].IsDone = true, "twins")));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_kept_row_may_change_if_its_clone_replaces_or_moves_it(bool moves) => InWorkshop(async () =>
    {
        await Call(me => me.Kept = me.Jobs[1] = new Job());
        await Call(me =>
        {
            ((Job)me.Kept!).IsDone = true;
            if (moves) me.Jobs.Remove(1);
            me.Jobs[moves ? 2 : 1] = new Job { IsDone = true };
        });
        await Read(me => Assert.True(me.Jobs.Values.Single().IsDone));
    });

    [Fact]
    public void A_kept_object_may_change_if_it_or_its_copy_is_stored_again() => InWorkshop(async () =>
    {
        await Call(me => me.Kept = me.State.Roles);
        await Call(me =>
        {
            ((List<string>)me.Kept!).Add("copied");
            me.State.Roles = [.. (List<string>)me.Kept];
        });
        await Call(me =>
        {
            me.State.Roles = (List<string>)me.Kept!;
            me.State.Roles.Add("assigned");
        });
        await Read(me => Assert.Equal(["copied", "assigned"], me.State.Roles));
    });

    [Fact]
    public void A_call_is_not_blamed_for_the_change_of_one_that_has_failed() => InWorkshop(async () =>
    {
        await Call(me => me.Kept = me.State.Roles);
        await FailureOf(Call(me =>
        {
            ((List<string>)me.Kept!).Add("lost");
            throw new InvalidOperationException();
        }));
        await Call(me => me.State.Messages++);
    });

    [Fact]
    public void A_change_to_a_fields_own_object_fails_if_State_has_got_that_object_and_not_a_copy() => InWorkshop(async () =>
    {
        await Call(me => me.State.Roles = [.. me.Clipboard.Roles]);
        await Call(me => me.Clipboard.Roles.Add("unsaved"));
        await Call(me => me.State.Roles = me.Clipboard.Roles);
        Assert.Contains("store a copy of it", await FailureOf(Call(me => me.Clipboard.Roles.Add("lost"))));
    });

    [Fact]
    public void A_tick_that_changes_what_it_has_captured_fails() => InWorkshop(async () =>
    {
        await Call(me =>
        {
            var job = me.State.ById[1] = new Job();
            me.StartTicks(() => me.State.Messages += (job.IsDone = !job.IsDone) ? 1 : 2);
        });
        await Delay(50);
        await Read(me => Assert.Equal(0, me.State.Messages));
        Assert.Contains("the delegate of a timer refers to a part of State from an earlier turn", Log);
    });

    [Fact]
    public void A_tick_may_read_what_a_reentrant_method_has_changed_after_starting_the_timer() => InWorkshop(async () =>
    {
        await CallReentrant(async me =>
        {
            var job = me.State.ById[1] = new Job();
            me.StartTicks(() => me.State.Messages = job.IsDone ? 1 : 0);
            await Delay(25);
            job.IsDone = true;
        });
        await Delay(50);
        await Read(me => Assert.Equal((1, true), (me.State.Messages, me.State.ById[1].IsDone)));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_turn_of_background_work_that_changes_an_old_copy_fails(bool isResult) => InWorkshop(async () =>
    {
        Exception? error = null;
        await Call(me =>
        {
            var job = me.Jobs[1] = new Job();
            me.RunInBackground(async work =>
            {
                var target = isResult ? await work.RunTurnAsync(() => me.Jobs[1]) : job;
                error = await Record.ExceptionAsync(() => work.RunTurnAsync(target.Pay));
            });
        });
        await Delay(500);
        Assert.Contains("background work refers to a value of collection 'jobs' from an earlier turn", error?.Message);
    });

    [Fact]
    public void Background_work_that_changes_an_old_copy_outside_a_turn_is_logged() => InWorkshop(async () =>
    {
        await Call(me =>
        {
            var job = me.State.ById[1] = new Job();
            me.RunInBackground(_ => Task.FromResult(job.IsDone = true));
        });
        await Delay(50);
        Assert.Contains("in background work outside of a turn, and the change is discarded", Log);
    });

    [Theory]
    [InlineData("change", "The constructor of ConstructingGrain changes State")]
    [InlineData("keep", "ConstructingGrain._roles refers to a part of State")]
    [InlineData("replace", null)]
    public void A_constructor_cannot_change_the_state(string action, string? expected)
    {
        using var test = new GrainTest(_ => new ConstructingGrain(action), "constructing");
        var error = Record.Exception(() => test.Call<Empty>(new Empty()));
        if (expected is null) Assert.Null(error);
        else Assert.Contains(expected, error?.Message);
    }

    [Fact]
    public void A_part_of_a_protobuf_state_is_checked_too()
    {
        using var test = GrainTest.Of<ProtobufKeeper>();
        test.Call<Empty>(new Empty());
        Assert.Contains("ProtobufKeeper._paths refers to", Assert.ThrowsAny<Exception>(() => test.Call<Empty>(new Empty())).Message);
    }

    static MemoryCache InMemoryCache(Job job)
    {
        var cache = new MemoryCache(new MemoryCacheOptions());
        cache.Set(1, job);
        return cache;
    }

    sealed class ConstructingGrain : Grain<Workshop>
    {
        readonly List<string> _roles = [];

        public ConstructingGrain(string action)
        {
#pragma warning disable // These are the mistakes that the compiler reports too.
            if (action == "change") State.Messages = 1;
            if (action == "keep") _roles = State.Roles;
            if (action == "replace") State = new Workshop();
            On<Empty>(_ => _roles.Add("admin"));
#pragma warning restore
        }
    }

    sealed class ProtobufKeeper : ReplicatedGrain<FieldMask>
    {
        IList<string>? _paths;

#pragma warning disable // This is a mistake that the compiler reports too.
        public ProtobufKeeper() => On<Empty>(_ => (_paths ??= State.Paths).Add("path"));
#pragma warning restore
    }
}
