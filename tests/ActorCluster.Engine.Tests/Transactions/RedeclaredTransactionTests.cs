using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Transactions.Redeclared;

/// <summary>A derived interface redeclares a method with <c>new</c> to add an attribute, as Orleans applications do.</summary>
public sealed class RedeclaredTransactionTests : RuleTest
{
    [Theory]
    [InlineData("redeclaring")]
    [InlineData("base")]
    [InlineData("cast to the base")]
    [InlineData("sibling")]
    [InlineData("derived")]
    public void The_attribute_applies_through_every_interface_of_the_class(string route) => Run(AddTills, async () =>
    {
        ITill<int> till = route switch
        {
            "base" => Client.GetGrain<ITill<int>>("ann", kind: "safe"),
            "sibling" => Client.GetGrain<IAuditedTill>("ann", kind: "safe"),
            "derived" => Client.GetGrain<IBranchTill>("ann", kind: "safe"),
            _ => Client.GetGrain<ISafeTill>("ann", kind: "safe"),
        };

        await Assert.ThrowsAnyAsync<RequestFailedException>(() => route == "redeclaring" ? ((ISafeTill)till).Sell(5, true) : till.Sell(5, true));
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => till.Refund(7));
        Assert.Equal(0, await Probe("a").Balance());

        await till.Sell(3, fails: false);
        Assert.Equal(3, await Probe("a").Balance());
    });

    [Fact]
    public void A_class_without_the_derived_interface_and_an_overload_that_is_not_redeclared_run_no_transaction() => Run(AddTills, async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.GetGrain<ITill<int>>("ann", kind: "plain").Sell(5, fails: true));
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.GetGrain<ISafeTill>("ann", kind: "safe").Refund());
        Assert.Equal(6, await Probe("a").Balance());
    });

    [Fact]
    public void A_redeclaration_keeps_the_attributes_of_the_method_that_it_hides() => Run(AddTills, async () =>
    {
        var till = Client.GetGrain<IBranchTill>("ann", kind: "safe");
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => till.Sell(5, fails: true));
        Assert.Equal(0, await Probe("a").Balance());

        // Both the caller and the host wait longer than their default of 10 seconds.
        await till.Count();
    });

    [Fact]
    public void A_generic_interface_can_redeclare_a_method() => Run(AddTills, async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.GetGrain<IStrictTill<int>>("ann", kind: "strict").Sell(5, fails: false));
        await Client.RunTransactionAsync(() => Client.GetGrain<ITill<int>>("ann", kind: "strict").Sell(2, fails: false));
        Assert.Equal(2, await Probe("a").Balance());
    });

    [Fact]
    public void Separate_implementations_are_called_through_their_own_interfaces() => Run(AddTills, async () =>
    {
        await Client.GetGrain<ISafeTill>("ann", kind: "split").Sell(5, fails: false);
        Assert.Equal(0, await Probe("a").Balance());
        await Client.GetGrain<ITill<int>>("ann", kind: "split").Sell(5, fails: false);
        Assert.Equal(5, await Probe("a").Balance());
    });

    GrainKinds AddTills(GrainKinds kinds) => kinds
        .Add("plain", () => new Till(Delay))
        .Add("safe", () => new SafeTill(Delay))
        .Add("strict", () => new StrictTill(Delay))
        .Add("split", () => new SplitTill(Delay));

    sealed record TillState;

    class Till(Func<int, Task> delay) : Grain<TillState>, ITill<int>
    {
        public async Task Sell(int cents, bool fails)
        {
            await Grains.Probe("a").Add(cents);
            if (fails) throw new InvalidOperationException("The card was declined.");
        }

        public Task Refund() => Sell(1, fails: true);

        public Task Refund(int cents) => Sell(cents, fails: true);

        public Task Count() => delay(15_000);
    }

    sealed class SafeTill(Func<int, Task> delay) : Till(delay), IAuditedTill, IBranchTill;

    sealed class StrictTill(Func<int, Task> delay) : Till(delay), IStrictTill<int>;

    sealed class SplitTill(Func<int, Task> delay) : Till(delay), ISafeTill
    {
        Task ISafeTill.Sell(int price, bool fails) => Task.CompletedTask;
    }
}

public interface ITill<T> : IGrain
{
    Task Sell(T cents, bool fails);

    Task Refund();

    Task Refund(int cents);

    [GrainTimeout(20)]
    Task Count();
}

public interface ISafeTill : ITill<int>
{
    [Transaction]
    new Task Sell(int price, bool fails);

    [Transaction]
    new Task Refund(int cents);
}

public interface IAuditedTill : ITill<int>;

public interface IBranchTill : ISafeTill
{
    [Repeatable]
    new Task Sell(int price, bool fails);

    [Repeatable]
    new Task Count();
}

public interface IStrictTill<T> : ITill<T>
{
    [Transaction(TransactionOption.Join)]
    new Task Sell(T cents, bool fails);
}
