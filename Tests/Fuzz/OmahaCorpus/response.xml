<?xml version="1.0" encoding="UTF-8"?>
<response protocol="3.0" server="swift-update-server">
  <daystart elapsed_seconds="3600" elapsed_days="7263"></daystart>
  <app appid="{11111111-2222-4333-8444-555555555555}" status="ok">
    <ping status="ok"></ping>
    <updatecheck status="ok" PollInterval="2700">
      <urls><url codebase="http://mirror-a.example/100.3.0/"></url><url codebase="https://mirror-b.example/100.3.0/"></url></urls>
      <manifest version="100.3.0">
        <packages>
          <package name="os.gz" hash="qqqqqqqqqqqqqqqqqqqqqqqqqqo=" hash_sha256="abababababababababababababababababababababababababababababababab" size="4194304" required="true"></package>
          <package name="oem-qemu.gz" hash="u7u7u7u7u7u7u7u7u7u7u7u7u7s=" hash_sha256="cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd" size="8192" required="false"></package>
        </packages>
        <actions>
          <action event="postinstall" sha256="q6urq6urq6urq6urq6urq6urq6urq6urq6urq6urq6s=" DisplayVersion="100.3.0" needsadmin="false"
                  IsDeltaPayload="false" DisablePayloadBackoff="false" MaxFailureCountPerUrl="10" MetadataSize="58315" MetadataSignatureRsa="" deadline=""></action>
        </actions>
      </manifest>
    </updatecheck>
    <event status="ok"></event>
  </app>
</response>
