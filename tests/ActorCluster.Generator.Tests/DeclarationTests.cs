using ActorCluster.Generator.RoundTrip;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests;

/// <summary>Compiles grain interfaces together with their generated code.</summary>
public sealed class DeclarationTests
{
    [Fact]
    public void The_forms_that_Orleans_samples_use_compile_without_warnings() => Assert.Empty(Compile("""
        using System.Collections.Immutable;
        public record Note(Guid Id, DateTimeOffset At);
        public interface IScreen : IGrainObserver { void Show(Note note); }
        public interface IAuthor : IGrainWithStringKey { ValueTask<ImmutableList<Note>> Notes(int n = 10, int start = 0); }
        public interface IFan : IGrainWithStringKey { Task Hear(Note note); ValueTask Follow(string name, IAuthor author); }
        public interface IUser : IAuthor, IFan { ValueTask Attach(IScreen screen); }
        public interface IScreens : IGrainWithGuidKey { ValueTask<List<(string Host, IScreen Screen)>> All(); }
        public interface ISensor : IGrainWithIntegerKey { [OneWay] ValueTask Report(Note note); }
        public interface IStock : IGrainWithStringKey
        {
            Task<(bool IsAvailable, Note? Note)> TryTake(int quantity);
            Task<HashSet<Note>> All();
            IAsyncEnumerable<Note?> Each(System.Threading.CancellationToken ct = default);
            static string KeyOf(int id) => $"s{id}";
        }
        public interface IStock<in T> : IGrain where T : class?, new() { Task Put(T? item, int count = 1); }
        public interface IStock<TKey, TValue> : IGrain where TKey : struct, IComparable<TKey> where TValue : notnull { Task<TValue?> Get(TKey? key); }
        """));

    [Theory]
    [InlineData("record OrderReference(int Id); interface IOrder : IGrain { Task Set(OrderReference to); }")]
    [InlineData("class OrderGrains; class OrderReference; class OrderReference_; interface IOrder : IGrain;")]
    [InlineData("namespace OrderReference { class Other; } interface IOrder : IGrain;")]
    [InlineData("interface IOrder : IGrain { Task<string> OrderReference(); }")]
    [InlineData("using A; namespace A { record OrderReference(int Id); } interface IOrder : IGrain { Task Set(OrderReference to); }")]
    [InlineData("using shop.@event; namespace shop.@event { interface IOrder : IGrain { Task Ship(); } }")]
    [InlineData("interface IOrder : IGrain { Task @lock(int @in, int @out); } interface @event : IGrain;")]
    [InlineData("partial interface IOrder { Task Ship(); } partial interface IOrder : IGrain; partial interface IOrder : IGrain;")]
    public void A_reference_is_generated_whatever_the_application_names_its_own_code(string source) =>
        Assert.Empty(Compile(source + " class Caller { IOrder Get(IGrainCaller grains) => grains.Order(string.Empty); }"));

    [Fact]
    public void A_reference_keeps_its_name_next_to_unrelated_types() => Assert.Empty(Compile("""
        namespace Billing { class OrderReference; }
        class OrderReference<T>;
        interface IOrder : IGrain;
        class Caller { IOrder Get(IGrainCaller grains) => new OrderReference(grains, "a"); }
        """));

    [Theory]
    [InlineData("interface IOrder : IBase { [Transaction] new Task Pay(int cents); }")]
    [InlineData("interface IOrder : IBase { [Transaction(TransactionOption.Join)] new Task Pay(int amount = 1); Task Pay(string voucher); }")]
    [InlineData("interface IMiddle : IBase { [ReadOnly] new Task Pay(int cents); } interface IOrder : IMiddle { new Task Pay(int cents); }")]
    [InlineData("interface IA : IBase { [Transaction] new Task Pay(int cents); } interface IB : IBase; interface IOrder : IB, IA;")]
    [InlineData("interface IOther { Task Pay(int cents); } interface IOrder : IBase, IOther { new Task Pay(int cents); }")]
    [InlineData("interface IBox<T> : IGrain { Task Put(T item); } interface IOrder : IBox<int> { [Transaction] new Task Put(int item); }")]
    [InlineData("interface IBox<T> : IGrain { Task Put(T item); } interface ISafe<T> : IBox<T> { [Transaction] new Task Put(T item); }")]
    [InlineData("interface IBell : IGrain { [OneWay] void Ring(); } interface IOrder : IBell { [Repeatable] new void Ring(); }")]
    [InlineData("interface IA { Task<string?> Get(string? a, params int[] b); } interface IOrder : IGrain, IA { "
        + "new Task<string> Get(string c, int[] d); }")]
    [InlineData("interface IA { sealed Task Pay(int cents) => Task.CompletedTask; } interface IOrder : IGrain, IA { new Task Pay(int cents); }")]
    [InlineData("interface IOrder : IBase { new Task Pay(int cents); Task IBase.Pay(int cents) => Pay(cents); }")]
    [InlineData("interface IA { [Obsolete(null, true)] Task Pay(int cents); } interface IOrder : IGrain, IA { new Task Pay(int cents); }")]
    public void A_derived_interface_can_redeclare_a_method(string source) =>
        Assert.Empty(Compile("interface IBase : IGrain { Task Pay(int cents); } " + source));

    [Theory]
    [InlineData("interface IOrder : IBase { new Task<int> Pay(int cents); }", "keep the return type")]
    [InlineData("interface IOther { Task Pay(int cents); } interface IOrder : IBase, IOther;", "redeclare it with new")]
    [InlineData("interface IOrder : IBase { [Transaction] new IAsyncEnumerable<int> All(); }", "return a list")]
    public void A_method_with_two_meanings_is_an_error(string source, string text) =>
        AssertError("interface IBase : IGrain { Task Pay(int cents); IAsyncEnumerable<int> All(); } " + source, "ACTOR004", text);

    [Fact]
    public void A_file_local_interface_is_an_error() => AssertError("file interface IOrder : IGrain;", "ACTOR004", "public or internal");

    [Theory]
    [InlineData("void Add();", "ACTOR004", "add [OneWay]")]
    [InlineData("int[] All();", "ACTOR004", "must return Task")]
    [InlineData("[OneWay] Task<int> Add();", "ACTOR004", "return Task, or remove [OneWay]")]
    [InlineData("[OneWay] IAsyncEnumerable<int> All();", "ACTOR004", "return Task, or remove [OneWay]")]
    [InlineData("Task<IAsyncEnumerable<int>> All();", "ACTOR004", "return IAsyncEnumerable<T> directly")]
    [InlineData("Task Add(IAsyncEnumerable<int> items);", "ACTOR004", "pass its items in batches")]
    [InlineData("[Transaction(TransactionOption.Create)] IAsyncEnumerable<int> All();", "ACTOR004", "return a list")]
    [InlineData("Task Add<T>(T item);", "ACTOR004", "make the interface generic")]
    [InlineData("Task Add(out int item);", "ACTOR004", "return a record or a tuple")]
    [InlineData("event Action Changed;", "ACTOR004", "use one that returns a task")]
    [InlineData("interface IInner : IGrain;", "ACTOR004", "move it to a namespace")]
    [InlineData("IAsyncEnumerable<Action> All();", "ACTOR010", "Use a type that holds the data")]
    public void An_unsupported_member_is_an_error_that_names_the_alternative(string member, string id, string text) =>
        AssertError($"public interface IShop : IGrain {{ {member} }}", id, text);

    [Theory]
    [InlineData("class Own : IBox<int> { [OneWay] public async Task Put(int item) { } }", "ACTOR030", "move it to the method of the grain interface")]
    [InlineData("class Own : Box<Action>;", "ACTOR010", "IBox.Put(item)")]
    [InlineData("class Host { object Add(IServiceCollection s) => s.AddGrain<Box<Action>>(); }", "ACTOR010", "IBox.Put(item)")]
    public void A_class_is_checked_with_its_type_arguments(string declaration, string id, string text) => AssertError(
        "interface IBox<T> : IGrain { Task Put(T item); } class Box<T> : InMemoryGrain, IBox<T> { public async Task Put(T item) { } }" + declaration,
        id,
        text);

    static void AssertError(string source, string id, string text) => Assert.Contains(
        Compile(source), found => found.Id == id && found.Severity == DiagnosticSeverity.Error && found.GetMessage().Contains(text));

    static List<Diagnostic> Compile(string source)
    {
        CSharpGeneratorDriver.Create(new TypedGrainGenerator(), new RoundTripGenerator())
            .RunGeneratorsAndUpdateCompilation(ContractBuild.Compile(source), out var compiled, out var reported);
        // CS1701 concerns the versions of this test's references.
        return [.. reported.Concat(compiled.GetDiagnostics()).Where(found => found.Severity >= DiagnosticSeverity.Warning && found.Id != "CS1701")];
    }
}
