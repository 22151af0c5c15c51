using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>Each attempt of a registration brings a token of its own, and they arrive in any order. The one that was answered must be good.</summary>
public sealed class LateRegistrationTests
{
    public static IEnumerable<object[]> Orders =>
        from isNode in new[] { true, false }
        from order in new[] { "A", "1A", "A1", "1A2", "12A", "A12", "A!1", "1A!2" }
        select new object[] { isNode, order };

    /// <param name="isNode">Otherwise a device.</param>
    /// <param name="order">A: the attempt that was answered arrives; a digit: another one does; !: the token is used.</param>
    [Theory, MemberData(nameof(Orders))]
    public async Task The_answered_token_stays_good_and_its_use_ends_those_before_it(bool isNode, string order)
    {
        using var test = new GrainTest(test => Grains.Node(test.Tables), "edgenode", "n").Add("device", test => Grains.Device(test.Tables));
        foreach (var step in order)
        {
            if (step == '!') Assert.True(await IsGoodAsync('A'));
            else if (isNode) await test.EdgeNode("n").Register(new RegisterNode("edge", "tokyo"), $"{step}");
            else await test.Device("d").Register(new RegisterDevice("sensor", "sensor", "roof"), $"{step}");
        }

        Assert.True(await IsGoodAsync('A'));
        foreach (var ended in order.TakeWhile(step => step != 'A').Append('x')) Assert.False(await IsGoodAsync(ended));

        Task<bool> IsGoodAsync(char token) => isNode ? test.EdgeNode("n").Recognize($"{token}") : test.Device("d").Recognize($"{token}");
    }

    [Fact]
    public void Tokens_that_are_never_shown_are_bounded_and_do_not_end_the_one_in_use()
    {
        var state = new DeviceState();
        for (var given = 0; given < 100; given++) state.Give($"{given}");
        Assert.InRange(state.OlderTokenHashes.Count, 1, 8);
        Assert.True(state.Accept("0"));
    }
}
