
namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A sent call keeps its idempotency key.</summary>
public sealed class SentIdempotencyKeyTests : RuleTest
{
    [Theory]
    [InlineData("ann")]
    [InlineData("bob")]
    public void Sends_with_the_same_key_take_effect_once(string secondSender) => Run(async () =>
    {
        await Pay("ann", "invoice-1", 5);
        await Pay(secondSender, "invoice-1", 5);
        await Pay(secondSender, "invoice-2", 100);
        Assert.Equal(105, await Probe("shop").Balance());
    });

    [Fact]
    public void A_send_and_a_call_with_the_same_key_take_effect_once() => Run(async () =>
    {
        await Probe("ann").Plain(Script(me => me.Grains.Once("invoice-1").Probe("shop").Add(5)));
        await Pay("ann", "invoice-1", 5);
        Assert.Equal(5, await Probe("shop").Balance());
    });

    [Fact]
    public void A_key_that_is_reused_with_other_arguments_causes_a_dead_letter() => Run(async () =>
    {
        await Pay("ann", "invoice-1", 5);
        await Pay("ann", "invoice-1", 7);
        Assert.Equal("invoice-1", Assert.Single(Cluster.DeadLetters).IdempotencyKey);
        Assert.Equal(5, await Probe("shop").Balance());
    });

    async Task Pay(string sender, string key, int cents)
    {
        await Probe(sender).Plain(Script(me => me.Send(to => to.Once(key).Probe("shop").Add(cents))));
        await Cluster.HealAsync();
    }
}
