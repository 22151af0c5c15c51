namespace EdgeAgent.Tests;

public sealed class AgentOptionsTests
{
    [Fact]
    public void An_invalid_setting_is_named_as_on_the_command_line()
    {
        Assert.Equal([], Problems(Good()));
        Assert.StartsWith("--Agent:ControlPlane: ", Problems(Good(o => o.ControlPlane = "")).Single(), StringComparison.Ordinal);
        Assert.StartsWith("--Agent:ControlPlane: \"there\"", Problems(Good(o => o.ControlPlane += ",there")).Single(), StringComparison.Ordinal);
        Assert.StartsWith("--Agent:ControlPlane: \",\"", Problems(Good(o => o.ControlPlane = ",")).Single(), StringComparison.Ordinal);
        Assert.StartsWith("--Agent:Region: ", Problems(Good(o => o.Region = "")).Single(), StringComparison.Ordinal);
        Assert.StartsWith("--Agent:Heartbeat: ", Problems(Good(o => o.Heartbeat = TimeSpan.Zero)).Single(), StringComparison.Ordinal);
        Assert.StartsWith("--Agent:Listen: ", Problems(Good(o => o.Listen = "here")).Single(), StringComparison.Ordinal);
        Assert.Equal("--Agent:Operators: port 3000 is already used for functions", Problems(Good(o => o.Operators = "http://*:3000")).Single());
    }

    [Theory]
    [InlineData("--Agent:Lables:tier=gold", "Lables")]
    [InlineData("--Agent:Heartbeat=30s", "Agent:Heartbeat")]
    [InlineData("--Agent:Mqtt=broker:1883", "Agent:Mqtt")]
    [InlineData("--Logging:LogLevel:Default=Loud", "Loud")]
    public void A_misspelled_or_unreadable_setting_is_rejected(string setting, string named)
    {
        var error = Assert.Throws<Microsoft.Extensions.Options.OptionsValidationException>(
            () => AgentApplication.Create(["--Agent:ControlPlane=http://127.0.0.1:1", "--Agent:Region=tokyo", setting]));
        Assert.Contains(named, Assert.Single(error.Failures), StringComparison.Ordinal);
    }

    static AgentOptions Good(Action<AgentOptions>? change = null)
    {
        var options = new AgentOptions { ControlPlane = "http://127.0.0.1:8000, http://127.0.0.1:8001", Region = "tokyo" };
        change?.Invoke(options);
        return options;
    }

    static IEnumerable<string> Problems(AgentOptions options) => new AgentOptionsCheck().Validate(null, options).Failures ?? [];
}
