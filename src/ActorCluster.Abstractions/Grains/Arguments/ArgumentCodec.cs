using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Observers;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster;

/// <summary>Reads the arguments of an interface method from JSON that a user wrote for HTTP, gRPC or actorctl.</summary>
interface IHandWrittenArguments
{
    MethodContract Method { get; }

    /// <summary>Returns the message as filters see it, and the bytes of the call.</summary>
    /// <param name="json">The arguments, each of which must have its <see cref="Serialization.RequiredValues"/>.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    /// <exception cref="InvalidDataException">The JSON does not match the method's parameters.</exception>
    (object? Message, ByteString Bytes) ReadHandWritten(ByteString json);
}

/// <summary>Writes the arguments of an interface method, and reads those that any version of the interface wrote.</summary>
sealed class ArgumentCodec<TMessage>(MethodContract method) : IHandWrittenArguments
{
    readonly GrainFormat<TMessage> _format = GrainFormat.Protobuf<Empty>() as GrainFormat<TMessage> ?? JsonFormat<TMessage>(method);
    readonly CallSignature _signature = new(method.ReturnsValue, CallSignature.ParametersOf(method.Parameters.Select(p => (p.Name, false))));
    readonly bool _hasDefaults = method.Parameters.Any(p => !p.IsRequired);

    public MethodContract Method => method;

    public string FormatName => _format.Name;

    /// <summary>The bytes that follow the arguments of nearly every call: one from this version, with no argument at its default.</summary>
    ByteString EncodedSignature => field ??= _signature.AppendTo([]);

    GrainFormat<OnlyArgument> OnlyFormat => field ??= JsonFormat<OnlyArgument>(method);

    /// <summary>The generated record has a property for each constructor parameter.</summary>
    static PropertyInfo FirstArgument => field ??= typeof(TMessage).GetProperty(typeof(TMessage).GetConstructors()[0].GetParameters()[0].Name!)!;

    public ByteString Write(TMessage message) => JsonEscapes.Fit(Sign(_format.Write(message), message), Protocol.Limits.MaxValueBytes);

    /// <summary>Reads a call, and returns whether its caller discards a returned value.</summary>
    /// <exception cref="NotDeployedException">The call needs another version of the method.</exception>
    /// <exception cref="InvalidDataException">An argument is missing or invalid.</exception>
    public (TMessage Message, bool DiscardsReply) Read(ByteString bytes)
    {
        if (CallSignature.TrySplit(bytes, EncodedSignature) is { } own) return (Deserialize(_format.Read, own), !method.ReturnsValue);
        var (arguments, signature) = CallSignature.Split(bytes);
        if (signature is { ExpectsValue: true } && !method.ReturnsValue)
            throw new NotDeployedException($"{method} returns no value on this node, but the caller expects one.");
        var isSameVersion = signature?.Parameters.Replace("?", "", StringComparison.Ordinal) == _signature.Parameters;
        return (isSameVersion ? Deserialize(_format.Read, arguments) : Bind(arguments, signature), signature is { ExpectsValue: false });
    }

    public (object? Message, ByteString Bytes) ReadHandWritten(ByteString json)
    {
        // Whitespace that the user wrote must not be read as a signature, or hide the real one.
        if (json.Span.IndexOf("\t\r"u8) >= 0) json = ByteString.CopyFrom(json.Span.TrimEnd(" \t\n\r"u8));
        using var document = json.IsEmpty ? null : method.Parse(json.Memory);
        var root = document?.RootElement ?? default;
        try
        {
            var arguments = ArgumentBinder.Bind(method, root, isHandWritten: true);
            var message = Create(arguments, json);
            arguments.CheckComplete();
            // An idempotency key requires equal bytes on each attempt, and the replies that release 0.2.0 has stored hash the unchanged body.
            return (message, IsValidUnchanged(root) ? Sign(json, message) : Write(message));
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException or NotDeployedException)
        {
            // A property name is not valid Unicode, or an argument's constructor rejects the value.
            throw new InvalidDataException($"Invalid argument of {method}: {e.Message}", e);
        }
    }

    static GrainFormat<T> JsonFormat<T>(MethodContract method)
    {
        var serializer = GrainJsonAttribute.SerializerOf(method.Interface);
        return GrainFormat.Json<T>(method.Interface) with { Read = bytes => (T)ReadWhole(method, serializer, typeof(T), bytes)! };
    }

    /// <summary>Rejects a property that this version lacks, because the handler would run without its value.</summary>
    static object? ReadWhole(MethodContract method, GraphSerializer serializer, System.Type type, ByteString bytes)
    {
        var read = GrainFormat.Decode(serializer, type, bytes);
        // A notification cannot move to another host or wait for one, so an observer ignores a new property, as the reader of a reply does.
        var problem = read.Renamed ?? (read.Dropped is null || ObserverInterfaces.Contains(method.Interface) ? null : read.Dropped);
        return problem is null ? read.Value : throw new NotDeployedException(
            $"Invalid argument of {method}: {problem}. Deploy the caller's version here, keep the name of a renamed property with "
            + "[WireName], or declare a removed one with [JsonIgnore].");
    }

    TMessage Bind(ByteString arguments, CallSignature? signature)
    {
        try
        {
            using var document = arguments.IsEmpty ? null : method.Parse(arguments.Memory);
            var root = document?.RootElement ?? default;
            var bound = signature is null ? ArgumentBinder.Bind(method, root, isHandWritten: false) : ArgumentBinder.Bind(method, root, signature);
            return Create(bound, arguments);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"The arguments of {method} are not valid JSON: {e.Message}", e);
        }
    }

    /// <summary>A bare value is read from the original bytes, because the serializer's own trailing whitespace belongs to it.</summary>
    TMessage Create(ArgumentBinder bound, ByteString original) => Deserialize(bytes => (method.Parameters.Count, bound.Bare) switch
    {
        (0, _) => _format.Read(ByteString.Empty),
        (1, null) => OnlyFormat.Read(bound.ToObject(_ => OnlyArgument.Name)).Value,
        (1, _) => _format.Read(bytes),
        (_, null) => _format.Read(bound.ToObject(parameter => parameter.Name)),
        (_, var bare) => (TMessage)typeof(TMessage).GetConstructors()[0]
            .Invoke([.. method.Parameters.Select(p => p == bare ? ReadBare(p, bytes) : p.DefaultValue)]),
    }, original);

    object? ReadBare(ParameterContract parameter, ByteString bytes) =>
        ReadWhole(method, GrainJsonAttribute.SerializerOf(method.Interface), parameter.Type, bytes);

    TMessage Deserialize(Func<ByteString, TMessage> read, ByteString bytes)
    {
        try
        {
            return read(bytes);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException)
        {
            throw new InvalidDataException($"Invalid argument of {method}: {(e.InnerException as JsonException ?? e).Message}", e);
        }
    }

    /// <summary>Returns whether hand-written JSON has the same meaning without binding.</summary>
    bool IsValidUnchanged(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Undefined || method.Parameters.Count == 0) return false;
        var isNamed = ArgumentForm.IsNamed(method, json, isHandWritten: true);
        if (method.Parameters.Count == 1) return !isNamed;
        return isNamed
            && json.EnumerateObject().All(property => method.Find(property.Name)?.Name == property.Name)
            && method.Parameters.All(p => json.TryGetProperty(p.Name, out _) || p.Default == p.Zero);
    }

    /// <summary>Appends the signature to serialized arguments.</summary>
    ByteString Sign(ByteString json, TMessage message) => _hasDefaults ? SignWithDefaults(json, message)
        : json.IsEmpty ? EncodedSignature
        : UnsafeByteOperations.UnsafeWrap((byte[])[.. json.Span, .. EncodedSignature.Span]);

    /// <summary>Marks the arguments that have their default values, and leaves out trailing added parameters among them.</summary>
    ByteString SignWithDefaults(ByteString json, TMessage message)
    {
        using var document = method.Parse(json.Memory);
        var root = document.RootElement;
        var arguments = method.Parameters.Select(parameter =>
        {
            var value = method.Parameters.Count == 1 ? JsonMembers.Raw(root)
                : root.TryGetProperty(parameter.Name, out var named) ? JsonMembers.Raw(named)
                : parameter.Zero;
            return (Parameter: parameter, Value: value, IsDefault: !parameter.IsRequired && value == parameter.Default);
        }).ToList();
        while (arguments is [.., { Parameter.IsAdded: true, IsDefault: true }]) arguments.RemoveAt(arguments.Count - 1);
        if (arguments.Count < method.Parameters.Count)
        {
            json = arguments.Count switch
            {
                0 => ByteString.Empty,
                1 => method.Parameters[0].Format.Write(FirstArgument.GetValue(message)),
                _ => JsonMembers.Join(arguments.Select(a => (a.Parameter.Name, a.Value)), root, name => name),
            };
        }

        var signature = _signature with { Parameters = CallSignature.ParametersOf(arguments.Select(a => (a.Parameter.Name, a.IsDefault))) };
        return signature.AppendTo(json.Span, isGuarded: arguments.Exists(a => a.Parameter.IsAdded));
    }

    /// <summary>Reads the argument of a method with one parameter from a caller that sent named arguments.</summary>
    sealed record OnlyArgument([property: JsonPropertyName(OnlyArgument.Name)] TMessage Value)
    {
        public const string Name = "value";
    }
}
