using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A read-only call may fill a private cache, but it may not change what a public member shows.</summary>
public sealed class PublicViewTests
{
    [Fact]
    public void The_members_of_derived_types_count()
    {
        Assert.False(LooksSame(account => ((Prepaid)account.Plan).Credits--));
        Assert.False(LooksSame(account => ((Prepaid)account.History[0]).Credits--));
        Assert.False(LooksSame(account => account.Plan = new Plan()));
        Assert.False(LooksSame(account => account.Log[0] = 'b'));
    }

    [Fact]
    public void Another_value_of_a_type_without_public_members_counts() =>
        Assert.False(LooksSame(account => account.LastSeen = NodaTime.Instant.FromUnixTimeSeconds(1)));

    [Fact]
    public void A_private_cache_does_not_count_even_next_to_a_property_that_varies() => Assert.True(LooksSame(account => account.Price()));

    static bool LooksSame(Action<Account> change)
    {
        var changed = new Account();
        change(changed);
        return States.HaveSamePublicMembers(typeof(Account), new Account(), changed);
    }

    class Plan;

    sealed class Prepaid : Plan
    {
        public int Credits { get; set; } = 10;
    }

    sealed class Account
    {
        readonly List<Plan> _history = [new Prepaid()];
        int? _price;

        public Plan Plan { get; set; } = new Prepaid();

        public IReadOnlyList<Plan> History => [.. _history];

        public System.Text.StringBuilder Log { get; } = new("a");

        public NodaTime.Instant LastSeen { get; set; }

        public Guid Nonce => Guid.NewGuid();

        public int Price() => _price ??= _history.Count;
    }
}
