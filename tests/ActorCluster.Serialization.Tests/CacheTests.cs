using System.Text;
using Microsoft.CodeAnalysis;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A cache gives the right result after a read, also if release 0.5.0 has stored a part of it in another process.</summary>
public sealed class CacheTests
{
    const string Fill = "if (!_isSummed) { _total = Net; _isSummed = true; }";

    [Theory]
    [InlineData($"bool _isSummed; [JsonIgnore] public int Total {{ get {{ {Fill} return _total; }} }}")]
    [InlineData($"bool _isSummed; public int Total {{ get {{ {Fill} return _total; }} }}")]
    [InlineData($"bool _isSummed; public int Total {{ get {{ Sum(); return _total; }} }} void Sum() {{ {Fill} }}")]
    [InlineData($"bool _isSummed; public int Total {{ get {{ {Fill} return _total; }} }} public void Add() {{ if (_isSummed) _total++; Net++; }}")]
    [InlineData("bool _isDirty = true; public int Total { get { if (_isDirty) (_total, _isDirty) = (Net, false); return _total; } }")]
    [InlineData("int _summed; public int Total { get { if (_summed != Net) { _total = Net; _summed = Net; } return _total; } }")]
    [InlineData("bool _isSummed; [JsonIgnore] List<int> _all = []; "
        + "public int Total { get { if (!_isSummed) { _all.Add(Net); _isSummed = true; } return _all.Sum(); } }")]
    public void The_flag_of_a_cache_is_not_stored_without_the_cache(string members) =>
        Assert.All(Builds($"class State {{ public int Net = 42; [NonSerialized] int _total; {members} }}"), type =>
        {
            dynamic original = Activator.CreateInstance(type)!;
            Assert.Equal(42, (int)original.Total);
            Assert.Equal(42, (int)Read(type, Write(original)).Total);
            Assert.Equal(42, (int)Read(type, """{"Net":42,"_isSummed":true,"_isDirty":false,"_summed":42}""").Total);
        });

    [Theory]
    [InlineData("int _data; [JsonIgnore] public int Next => _total = ++_data;")]
    [InlineData("int _data; public int Total { get { if (_data == 0) _data = Environment.TickCount; return _total = _data; } }")]
    [InlineData("bool _data; public int Pay() { if (!_data) { _total = 1; _data = true; } return _total; }")]
    [InlineData("bool _data; public bool WasRead() => _data; public int Total { get { if (!_data) _total = 1; _data = true; return _total; } }")]
    [InlineData("int _data; public override int GetHashCode() => _data;")]
    [InlineData("int? _data; public int Id => _data ??= Environment.TickCount; public override int GetHashCode() => Id;")]
    public void Data_next_to_a_cache_is_stored(string members) => Assert.All(
        Builds($"class State {{ [NonSerialized] int _total; {members} }}"),
        type => Assert.Equal("_data", Assert.Single(MemberDiscovery.DataFields(type)).Name));

    [Fact]
    public void A_flag_that_a_method_may_use_for_a_cache_is_reported() => Assert.All(
        Builds($"class State {{ public int Net; [NonSerialized] int _total; bool _isSummed; public int Sum() {{ {Fill} return _total; }} }}"),
        type => Assert.Matches(@"^State\._isSummed is stored, but .*_total", Assert.Single(AmbiguousFields.Of(type))));

    [Theory]
    [InlineData("class", "int? _hash;", "_hash ??= Code.GetHashCode()")]
    [InlineData("class", "int _hash;", "_hash != 0 ? _hash : _hash = Code.GetHashCode()")]
    [InlineData("class", "int _hash; bool _has; int Hash() { if (!_has) { _hash = Code.GetHashCode(); _has = true; } return _hash; }", "Hash()")]
    [InlineData("class", "readonly int _hash = code.GetHashCode();", "_hash")]
    [InlineData("struct", "readonly int _hash = code.GetHashCode();", "_hash")]
    public void The_hash_code_of_another_process_is_not_used(string kind, string members, string hash) => Assert.All(
        Builds($"{kind} State(string code) {{ public string Code {{ get; }} = code; {members} public override int GetHashCode() => {hash}; }}"),
        type =>
        {
            object read = Read(type, """{"Code":"a","_hash":1}""");
            Assert.Equal("a".GetHashCode(), read.GetHashCode());
            Assert.Equal("a".GetHashCode(), ((object)Read(type, Write(read))).GetHashCode());
        });

    static IEnumerable<Type> Builds(string source) =>
        Enum.GetValues<OptimizationLevel>().Select(level => Compiler.Load(Compiler.Create("Cached", "public " + source, level)).GetType("State")!);

    static string Write(object value) => Encoding.UTF8.GetString(States.Write(value.GetType(), value));

    static dynamic Read(Type type, string json) => States.Read(type, Encoding.UTF8.GetBytes(json))!;
}
