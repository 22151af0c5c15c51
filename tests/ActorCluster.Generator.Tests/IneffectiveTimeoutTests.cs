namespace ActorCluster.Generator.Tests;

/// <summary>A timeout applies to handlers and to lifecycle methods, and is reported anywhere else.</summary>
public sealed class IneffectiveTimeoutTests
{
    [Fact]
    public Task A_timeout_on_a_helper_method_is_reported() => MisuseBuild.AssertWarningAsync(
        GrainWith("async Task Load() { }"), "ACTOR052", "[GrainTimeout] has no effect on Report.Load");

    [Theory]
    [InlineData("protected override async Task OnActivateAsync(System.Threading.CancellationToken ct) { }")]
    [InlineData("protected override async Task OnDeactivateAsync(DeactivationReason reason, System.Threading.CancellationToken ct) { }")]
    [InlineData("async Task Load(string name) { } Report() => OnEvent<string>(Load);")]
    public async Task A_timeout_on_a_lifecycle_method_or_a_handler_is_not_reported(string member) =>
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(member)));

    static string GrainWith(string member) =>
        $$"""class Report : InMemoryGrain { [GrainTimeout(30)] {{member}} }""";
}
