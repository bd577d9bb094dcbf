<?xml version="1.0" encoding="UTF-8"?>
<request protocol="3.0" version="swift-update-0.1" updaterversion="swift-update-0.1" installsource="scheduler" ismachine="1"
         requestid="{0f6a4f0a-0000-4000-8000-000000000001}" sessionid="{0f6a4f0a-0000-4000-8000-000000000002}">
  <os platform="CoreOS" version="Chateau" sp="100.2.0_x86_64" arch="x64"></os>
  <app appid="{11111111-2222-4333-8444-555555555555}" version="100.2.0" track="beta" from_track="beta" board="amd64-usr" lang="en-US"
       hardware_class="" bootid="{aaaaaaaa-0000-4000-8000-00000000000b}" machineid="00112233445566778899aabbccddeeff" machinealias="rack1-n07"
       oem="qemu" oemversion="1.0" alephversion="90.0.0" delta_okay="true">
    <ping active="1" r="1" a="1"></ping>
    <updatecheck targetversionprefix="100."></updatecheck>
    <event eventtype="3" eventresult="2" previousversion="100.1.0"></event>
  </app>
</request>
