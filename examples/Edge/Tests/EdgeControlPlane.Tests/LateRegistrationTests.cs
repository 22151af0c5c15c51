using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>Each registration attempt has its own token, and attempts arrive in any order. The returned token must be valid.</summary>
public sealed class LateRegistrationTests
{
    public static IEnumerable<object[]> Orders =>
        from isNode in new[] { true, false }
        from order in new[] { "A", "1A", "A1", "1A2", "12A", "A12", "A!1", "1A!2" }
        select new object[] { isNode, order };

    /// <param name="isNode">True for a node, false for a device.</param>
    /// <param name="order">A: the attempt whose token was returned arrives; a digit: another attempt arrives; !: the token is used.</param>
    [Theory, MemberData(nameof(Orders))]
    public async Task The_returned_token_stays_valid_and_its_use_invalidates_earlier_ones(bool isNode, string order)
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
    public void Unused_tokens_are_bounded_and_do_not_invalidate_the_one_in_use()
    {
        var state = new DeviceState();
        for (var given = 0; given < 100; given++) state.Give($"{given}");
        Assert.InRange(state.OlderTokenHashes.Count, 1, 8);
        Assert.True(state.Accept("0"));
    }
}
