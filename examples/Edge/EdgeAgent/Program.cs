using EdgeAgent;
using EdgeAgent.Wasm;
using Microsoft.Extensions.Options;
using Wasmtime;

try
{
    switch (args)
    {
        case ["assemble", var text]:
            Console.WriteLine(Workbench.Assemble(text));
            break;
        case ["try", var file, .. var request]:
            Workbench.Try(file, request, Console.Out);
            break;
        case ["measure", var file]:
            Workbench.Measure(file, Console.Out);
            break;
        default:
            await AgentApplication.Create(args).RunAsync();
            break;
    }

    return 0;
}
catch (OptionsValidationException e)
{
    Console.Error.WriteLine(string.Join('\n', e.Failures));
    return 2;
}
catch (Exception e) when (e is FunctionException or WasmtimeException or IOException or UnauthorizedAccessException)
{
    Console.Error.WriteLine(e.Message);
    return 1;
}
