namespace ActorCluster.Engine.Tests.Copies;

/// <summary>An object that one call assigns to the state is not changed by later calls, also where calls share a copy.</summary>
public sealed class OutsideObjectTests : WorkshopTest
{
    readonly List<string> _defaults = ["user"];
    readonly Job _template = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_call_of_a_transaction_does_not_change_it(bool isSuspended) => InWorkshop(async () =>
    {
        var suspended = isSuspended ? SuspendAsync(me => Assert.Empty(me.State.Roles)) : Task.CompletedTask;
        await Delay(50);
        var failure = await FailureOf(Client.RunTransactionAsync(async () =>
        {
            await Call(AssignOutsideObjects);
            await Call(ChangeThem);
            Assert.Equal(["user"], _defaults);
            Assert.False(_template.IsDone);
            throw new InvalidOperationException("aborted");
        }));
        Assert.Equal("aborted", failure);
        await suspended;
    });

    [Fact]
    public void A_transaction_commits_the_changes_of_all_its_calls() => InWorkshop(async () =>
    {
        await Client.RunTransactionAsync(async () =>
        {
            await Call(AssignOutsideObjects);
            _defaults.Add("changed outside");
            await Call(ChangeThem);
            await Read(AssertChanged);
        });
        await Read(AssertChanged);
    });

    [Fact]
    public void A_later_call_does_not_change_it_while_a_reentrant_call_is_suspended() => InWorkshop(async () =>
    {
        var suspended = SuspendAsync(AssertChanged);
        await Delay(50);
        await Call(AssignOutsideObjects);
        await Call(ChangeThem);
        Assert.Equal(["user"], _defaults);
        Assert.False(_template.IsDone);

        _defaults.Add("changed outside");
        await suspended;
        await Read(me => Assert.Equal(1, me.State.Messages));
        await Read(AssertChanged);
    });

    [Fact]
    public void A_failed_call_leaves_no_change_in_an_object_that_a_suspended_call_has_assigned() => InWorkshop(async () =>
    {
        var suspended = CallReentrant(async me =>
        {
            AssignOutsideObjects(me);
            await Delay(2000);
        });
        await Delay(50);
        var failure = await FailureOf(Call(me =>
        {
            ChangeThem(me);
            if (me.State.Roles.Count > 0) throw new InvalidOperationException("aborted");
        }));
        Assert.Contains("aborted", failure, StringComparison.Ordinal);
        Assert.Equal(["user"], _defaults);
        Assert.False(_template.IsDone);

        await suspended;
        await Call(ChangeThem);
        Assert.Equal(["user"], _defaults);
        await Read(AssertChanged);
    });

    /// <summary>A clone could not replace these objects while a call is suspended, so they behave as in plain C# until it returns.</summary>
    [Fact]
    public void A_hash_key_and_an_object_with_ignored_members_keep_only_acknowledged_changes() => InWorkshop(async () =>
    {
        var tool = new Tool { Used = () => { } };
        var suspended = SuspendAsync(_ => { });
        await Delay(50);
        await Call(me => (me.State.Tool, me.State.Urgent) = (tool, [_template]));

        var failure = await FailureOf(Call(me =>
        {
            Use(me);
            if (me.State.Tool is not null) throw new InvalidOperationException("aborted");
        }));
        Assert.Contains("aborted", failure, StringComparison.Ordinal);
        Assert.Equal((0, false), (tool.Uses, _template.IsDone));

        await Call(Use);
        await suspended;
        tool.Uses = 100;
        await Call(me => Assert.Equal((1, true), (me.State.Tool!.Uses, me.State.Urgent!.Single().IsDone)));

        static void Use(WorkshopGrain me)
        {
            me.State.Tool!.Uses++;
            me.State.Urgent!.Single().IsDone = true;
        }
    });

    [Fact]
    public void A_suspended_call_can_change_a_new_object_that_another_call_passes_to_it() => InWorkshop(async () =>
    {
        var waiting = CallReentrant(async me =>
        {
            var match = new TaskCompletionSource<Job>();
            me.Kept = match;
            me.State.Messages++;
            (await match.Task).IsDone = true;
        });
        await Delay(50);
        await Call(me =>
        {
            ((TaskCompletionSource<Job>)me.Kept!).SetResult(me.State.ById[1] = new Job());
            me.Kept = null;
        });
        await waiting;
        await Read(me => Assert.True(me.State.ById[1].IsDone));
    });

    /// <summary>Starts a call that keeps a reference to the state across an await, and then changes it.</summary>
    Task SuspendAsync(Action<WorkshopGrain> afterward) => CallReentrant(async me =>
    {
        var state = me.State;
        await Delay(2000);
        state.Messages++;
        afterward(me);
    });

    void AssignOutsideObjects(WorkshopGrain me)
    {
        me.State.Roles = _defaults;
        me.State.ById[1] = _template;
        me.Jobs[1] = _template;
    }

    static void ChangeThem(WorkshopGrain me)
    {
        me.State.Roles.Add("admin");
        me.State.ById[1].IsDone = true;
        me.Jobs[1].IsDone = true;
    }

    static void AssertChanged(WorkshopGrain me)
    {
        Assert.Equal(["user", "admin"], me.State.Roles);
        Assert.True(me.State.ById[1].IsDone && me.Jobs[1].IsDone);
    }
}
