using System.Reflection;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster.Grains.Turns;

/// <summary>Registers the methods of an interface that a grain class implements.</summary>
sealed class InterfaceMethods<TInterface>(Type @class, Action<GrainHandler> add) : IGrainMethods<TInterface> where TInterface : class
{
    /// <summary>The methods of all grain interfaces of the class, by name.</summary>
    readonly ILookup<string, MethodInfo> _declared = Redeclarations.DerivedFirst(@class.GetInterfaces().Where(ReferenceFactory.IsGrainInterface))
        .SelectMany(contract => contract.GetMethods())
        .Where(method => !method.IsStatic)
        .ToLookup(method => method.Name, StringComparer.Ordinal);

    /// <summary>An interface with its own JSON options may have a converter for any type.</summary>
    static bool HasDefaultOptions => GrainJsonAttribute.SerializerOf(typeof(TInterface)) == GrainJsonAttribute.SerializerOf(null);

    public void Add<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string name, Func<TInterface, TMessage, CancellationToken, Task<TReply>> call)
    {
        // The host binds the arguments by its own contract, because the format in method.Message may check no names.
        var codec = new ArgumentCodec<TMessage>(new MethodContract(typeof(TInterface), name));
        var declared = CalledBy(method, codec.Method.Method);
        var target = TargetOf(declared);
        var declarations = DeclarationsOf(declared);
        var isGetter = HasDefaultOptions && target is not null && PureGetters.IsPure(target);
        var writeUtf8 = GrainFormat.Utf8WriterOf(method.Reply);
        KnownArguments? noArguments = null;
        add(new GrainHandler(method.Name, Read, Write)
        {
            RunAsync = InterfaceCall.For(isGetter ? UncopiedState.For(call, IsScalar(typeof(TReply))) : call),
            NeverAwaits = target is not null && SynchronousMethods.NeverAwaits(target),
            Implementation = target,
            Declarations = ForFilters(declared),
            IsGetter = isGetter,
            IsReadOnly = method is { IsReadOnly: true, Upcast: null },
            IgnoresToken = Array.TrueForAll(declared.GetParameters(), parameter => parameter.ParameterType != typeof(CancellationToken)),
            HasScalarArguments = codec.Method.Parameters.All(parameter => IsScalar(parameter.Type)),
            HasScalarReply = typeof(TReply) == typeof(Empty) || IsScalar(typeof(TReply)),
            Traits = TraitsOf(declared, [.. declarations, .. declarations.Select(one => one.DeclaringType), typeof(TInterface)]),
            CalledInterface = declared.DeclaringType,
            Shape = new MethodShape(typeof(TMessage), typeof(TReply), codec),
        });

        object Read(ByteString bytes)
        {
            // All calls without arguments from one version of the application are alike.
            if (noArguments is { } known && bytes.Span.SequenceEqual(known.Bytes)) return known.Box;

            var (message, discardsReply) = codec.Read(bytes);
            var box = new Box<TMessage>(message, discardsReply);
            if (codec.Method.Parameters.Count == 0 && bytes.Length <= KnownArguments.MaxBytes) noArguments = new(bytes.ToByteArray(), box);
            return box;
        }

        // A caller whose version of the method returns Task accepts only Empty.
        WrittenReply Write(object reply) => reply is Box<TReply> { DiscardsReply: false } box
            ? new(method.Reply.Name, (writeUtf8 ?? method.Reply.Write)(box.Value)) { IsUtf8Json = writeUtf8 is not null }
            : new(Empty.Descriptor.FullName, ByteString.Empty);
    }

    public void AddStream<TMessage, TItem>(
        GrainStreamMethod<TMessage, TItem> method, string name, Func<TInterface, TMessage, CancellationToken, IAsyncEnumerable<TItem>> call)
    {
        var codec = new ArgumentCodec<TMessage>(new MethodContract(typeof(TInterface), name));
        var declared = CalledBy(method.Step, codec.Method.Method);
        var declarations = DeclarationsOf(declared);
        var traits = TraitsOf(declared, [.. declarations]);
        if (traits.Transaction is not null)
            throw new InvalidOperationException($"{codec.Method} returns a stream, so it cannot have [Transaction]. Return a list instead.");
        var handler = new StreamHandler<TInterface, TMessage, TItem>(method, codec, call)
            .Create(traits, ForFilters(declared), TargetOf(declared));
        add(handler with { IsReadOnly = method.Step is { IsReadOnly: true, Upcast: null }, CalledInterface = declared.DeclaringType });
    }

    /// <summary>Returns the method that a descriptor calls: the visible one, or one that it hides.</summary>
    static MethodInfo CalledBy<TMessage, TReply>(GrainMethod<TMessage, TReply> method, MethodInfo visible) =>
        method.Upcast is null ? visible : Redeclarations.WithHidden(visible).First(hidden => hidden.DeclaringType == method.Upcast);

    /// <summary>A read-only redeclaration that has an implementation of its own promises nothing about the method that it hides.</summary>
    MethodTraits TraitsOf(MethodInfo declared, MemberInfo?[] places)
    {
        var target = TargetOf(declared);
        var promises = Redeclarations.WithHidden(declared).Concat(places.OfType<MethodInfo>().Where(other => TargetOf(other) == target));
        return MethodTraits.Read([target, .. places]) with
        {
            IsReadOnly = promises.Append(target).Any(method => method?.IsDefined(typeof(ReadOnlyAttribute), inherit: true) == true),
        };
    }

    static bool IsScalar(Type type) =>
        HasDefaultOptions && (type.IsPrimitive || type == typeof(string) || type == typeof(decimal) || type == typeof(Guid));

    /// <summary>
    /// Returns a method with its redeclarations in all grain interfaces of the class and with the methods that they hide, so that the caller's choice
    /// of an interface does not decide whether it runs in a transaction. Those that derive from the method come first, then the method itself.
    /// </summary>
    List<MethodInfo> DeclarationsOf(MethodInfo declared)
    {
        var own = Redeclarations.WithHidden(declared).ToList();
        var related =
            from method in _declared[declared.Name]
            let chain = Redeclarations.WithHidden(method).ToList()
            where chain.Exists(own.Contains)
            orderby chain.Contains(declared) descending
            select method;
        return [.. related];
    }

    /// <summary>Returns all declarations of a method. The first one is the most derived of those that have its implementation.</summary>
    MethodInfo[] ForFilters(MethodInfo declared) =>
        [.. DeclarationsOf(declared).Union(Redeclarations.WithHidden(declared)).OrderByDescending(other => TargetOf(other) == TargetOf(declared))];

    /// <summary>Returns the implementation of a method, which a base interface may declare.</summary>
    MethodInfo? TargetOf(MethodInfo declared)
    {
        var map = @class.GetInterfaceMap(declared.DeclaringType!);
        return map.TargetMethods.ElementAtOrDefault(Array.IndexOf(map.InterfaceMethods, declared));
    }

    sealed record KnownArguments(byte[] Bytes, IBox Box)
    {
        public const int MaxBytes = 256;
    }
}

/// <summary>Holds the message or the reply of an interface method, which can be null.</summary>
/// <param name="Value">The message or the reply.</param>
/// <param name="DiscardsReply">The caller does not read a returned value.</param>
sealed record Box<T>(T Value, bool DiscardsReply = false) : IBox
{
    object? IBox.Content => Value;
}

/// <summary>A <see cref="Box{T}"/> of any type.</summary>
interface IBox
{
    object? Content { get; }
}
