using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface IByGuid : IGrainWithGuidKey;

public interface IByNumber : IGrainWithIntegerKey;

public interface IByGuidAndText : IGrainWithGuidCompoundKey;

public interface IShows<in T>
{
    Task<string> Show(T value);
}

public interface IGauge : IShows<int>, IGrainWithIntegerCompoundKey
{
    Task<string> Show();

    Task<string> Show(long value);

    [WireName("Many")]
    Task<string> Show(int[] values, string separator = ",");

    Task SendAll();
}

public sealed class KeyAndOverloadTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<GaugeGrain>();

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task Keys_have_fixed_identities_and_are_read_back()
    {
        var id = Guid.Parse("0F8FAD5B-D9CB-469F-A165-70867728950E");
        Assert.Equal("0f8fad5bd9cb469fa16570867728950e", _test.GetGrain<IByGuid>(id).GetPrimaryKeyString());
        Assert.Equal((id, "eu"), (_test.GetGrain<IByGuidAndText>(id, "eu").GetPrimaryKey(out var extension), extension));
        Assert.Equal(long.MinValue, _test.GetGrain<IByNumber>(long.MinValue).GetPrimaryKeyLong());
        Assert.Equal("-7+a+b: -7, a+b", await _test.GetGrain<IGauge>(-7, "a+b").Show());
        Assert.Equal("7: 7, ", await _test.GetGrain<IGauge>(7, "").Show());
    }

    [Theory]
    [InlineData("042")]
    [InlineData("42+")]
    [InlineData("0F8FAD5BD9CB469FA16570867728950E")]
    public void Another_spelling_is_not_a_key(string identity)
    {
        Assert.Throws<FormatException>(() => _test.GetGrain<IByNumber>(identity).GetPrimaryKeyLong());
        Assert.Throws<FormatException>(() => _test.GetGrain<IByGuid>(identity).GetPrimaryKey());
    }

    [Fact]
    public async Task Each_overload_has_its_own_handler_and_wire_name()
    {
        var gauge = _test.GetGrain<IGauge>(1, "a");
        Assert.Equal(("int", "long", "1,2"), (await ((IShows<int>)gauge).Show(1), await gauge.Show(1L), await gauge.Show([1, 2])));
        await gauge.SendAll();
        Assert.Equal(["Show", "Show_Void", "Show_Int64", "Many"], _test.Sent.Select(sent => sent.MessageType.Split('/')[^1]));
    }

    sealed class GaugeGrain : Grain<SocialState>, IGauge
    {
        public Task<string> Show() => Task.FromResult($"{Identity}: {this.GetPrimaryKeyLong(out var extension)}, {extension}");

        public Task<string> Show(int value) => Task.FromResult("int");

        public Task<string> Show(long value) => Task.FromResult("long");

        public Task<string> Show(int[] values, string separator) => Task.FromResult(string.Join(separator, values));

        public Task SendAll()
        {
            Send(to =>
            {
                var self = to.GetGrain<IGauge>(this);
                _ = (((IShows<int>)self).Show(1), self.Show(), self.Show(1L), self.Show([1]));
            });
            return Task.CompletedTask;
        }
    }
}
