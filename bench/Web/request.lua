-- wrk's script. Its arguments are the method and, optionally, the body that every response must have.

function init(args)
  wrk.method = args[1]
  if wrk.method == "POST" then
    wrk.headers["Content-Type"] = "application/json"
    wrk.body = '{"customer":1042,"product":"notebook","quantity":3}'
  end
  -- This slows wrk down, so only the warm-up asks for it.
  if args[2] then
    function response(status, _, body)
      if status ~= 200 or body ~= args[2] then
        io.stderr:write("Unexpected response: ", status, " ", body, "\n")
        os.exit(1)
      end
    end
  end
end

function done(summary, latency)
  local e = summary.errors
  io.write(string.format('{"Requests":%d,"Microseconds":%d,"P99Microseconds":%d,"Errors":%d}\n',
    summary.requests, summary.duration, latency:percentile(99), e.connect + e.read + e.write + e.timeout + e.status))
end
